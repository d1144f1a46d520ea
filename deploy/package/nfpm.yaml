# The deb and rpm packages. "make packages" sets the variables and writes the files in dist/package.
name: leader-exporter
arch: ${MACHINE}
version: ${VERSION}
release: "1"
section: net
priority: optional
maintainer: The leader-exporter authors <plexsphere@users.noreply.github.com>
homepage: https://github.com/plexsphere/leader-exporter
license: Apache-2.0
description: |
  Shows which replica leads, and exports it to Prometheus
  Replicas of a service elect a leader through an advisory lock in PostgreSQL.
  This exporter reads pg_locks to find out which replica has the lock, and since
  when. It serves Prometheus metrics, a JSON API and a status page.

umask: 0o022 # the same modes whatever the umask of the checkout

rpm:
  buildhost: localhost # the same bytes on every machine
  compression: zstd

deb:
  compression: xz

overrides:
  deb:
    depends: [systemd | systemd-standalone-sysusers]
    scripts:
      postinstall: deploy/package/deb/postinst
      preremove: deploy/package/deb/prerm
      postremove: deploy/package/deb/postrm
  rpm:
    depends: [systemd]
    scripts:
      postinstall: deploy/package/rpm/post
      preremove: deploy/package/rpm/preun
      postremove: deploy/package/rpm/postun

contents:
  - {src: "dist/bin/linux_${MACHINE}/leader-exporter", dst: /usr/bin/leader-exporter, expand: true}
  - {src: deploy/package/leader-exporter.service, dst: /usr/lib/systemd/system/leader-exporter.service}
  - {src: deploy/package/leader-exporter.sysusers, dst: /usr/lib/sysusers.d/leader-exporter.conf}
  # The scripts give this folder to the exporter's group, so that nobody else can read the passwords in it.
  - {dst: /etc/leader-exporter, type: dir, file_info: {mode: 0750}}
  - {src: deploy/package/leader-exporter.yml, dst: /etc/leader-exporter/leader-exporter.yml, type: config|noreplace}

  # Not in /usr/share/doc, which minimal systems leave out. dev/release/share.sh lists the files.
  - {src: dist/package/share/, dst: /usr/share/leader-exporter}

  - {src: dist/package/leader-exporter.1.gz, dst: /usr/share/man/man1/leader-exporter.1.gz}
  - {src: dist/package/completion.bash, dst: /usr/share/bash-completion/completions/leader-exporter}
  - {src: dist/package/completion.fish, dst: /usr/share/fish/vendor_completions.d/leader-exporter.fish}
  - {src: dist/package/completion.zsh, dst: /usr/share/zsh/vendor-completions/_leader-exporter, packager: deb}
  - {src: dist/package/completion.zsh, dst: /usr/share/zsh/site-functions/_leader-exporter, packager: rpm}
  - {src: dist/package/changelog.gz, dst: /usr/share/doc/leader-exporter/changelog.gz}
  - {src: dist/package/changelog.Debian.gz, dst: /usr/share/doc/leader-exporter/changelog.Debian.gz, packager: deb}
  - {src: dist/package/copyright, dst: /usr/share/doc/leader-exporter/copyright}
  - {src: LICENSE, dst: /usr/share/licenses/leader-exporter/LICENSE, type: license, packager: rpm}
  - {src: deploy/package/deb/lintian, dst: /usr/share/lintian/overrides/leader-exporter, packager: deb}

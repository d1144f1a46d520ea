# `make docs` builds the documentation as a website into .cache/site.
site_name: leader-exporter
site_description: Run a background job on one replica of your Go service, and see in Prometheus which replica that is
repo_url: https://github.com/plexsphere/leader-exporter
edit_uri: ""
docs_dir: docs
site_dir: .cache/site
use_directory_urls: false # so that links work without a web server
hooks: [tools/mkdocs_links.py]
extra_css: [stylesheets/site.css]

theme:
  name: material
  font: false # the site loads nothing from other servers
  features: [navigation.indexes, navigation.sections, navigation.top]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}

markdown_extensions: [tables, fenced_code, toc, pymdownx.highlight, pymdownx.superfences]

nav:
  - Overview: README.md
  - Use the library:
      - getting-started.md
      - install.md
      - loops.md
      - schedule.md
      - replace-lock-loop.md
      - leader.md
      - high-availability.md
      - comparison.md
      - performance.md
  - Run it:
      - maintenance.md
      - upgrade.md
      - troubleshooting.md
      - alerts.md
      - dashboards.md
      - exporter.md
  - Look it up:
      - configuration.md
      - command-line.md
      - http-api.md
      - metrics.md
      - support.md
      - glossary.md
  - Maintain it:
      - maintainers/README.md
      - Decisions: adr/README.md

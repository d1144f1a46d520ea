version: 2
updates:
  # One pull request for all modules, because the others depend on the main one.
  - package-ecosystem: gomod
    directories: [/, /dev, /dev/tools, /dev/tools/prometheus3, /grafana-plugin]
    schedule: {interval: monthly}
    groups:
      go: {patterns: ["*"]}
  - package-ecosystem: npm
    directory: /grafana-plugin
    schedule: {interval: monthly}
    groups:
      npm: {patterns: ["*"], update-types: [minor, patch]}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
    groups:
      actions: {patterns: ["*"]}

# Repeats CI's jobs readme and govulncheck, tries the newest pgx and the recipe for Thanos, and repeats the quickest
# tests. GitHub disables a whole workflow with a schedule in a quiet repository, so this one must have no other trigger.
name: Weekly

on:
  schedule:
    - cron: "17 4 * * 1" # new packages, versions of Go and vulnerabilities come without a commit

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  newest:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      image: golang:trixie # the newest pgx may need the newest Go
      options: --init
    steps:
      - uses: actions/checkout@v6
      - run: git config --system --add safe.directory '*'
      - run: make test-newest

  repeat:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: golang:1.27-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v6
      - run: git config --system --add safe.directory '*'
      - run: . .ci/user.env && make test-repeat

  thanos:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: golang:1.27-bookworm
      options: --init
    steps:
      - uses: actions/checkout@v6
      - run: git config --system --add safe.directory '*'
      - run: make test-thanos

# Linters for the rules of this project. A comment explains each disabled check and each exclusion.
version: "2"

run:
  # Do not change go.mod.
  modules-download-mode: readonly
  build-tags: [long]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

linters:
  default: none
  enable:
    # Bugs.
    - bodyclose
    - copyloopvar
    - errcheck
    - errorlint
    - govet
    - ineffassign
    - noctx
    - staticcheck
    - unparam
    - unused
    - usetesting
    # Conventions of this project.
    - depguard
    - forbidigo
    - funlen
    - gochecknoglobals
    - gochecknoinits
    - gocritic
    - lll
    - misspell
    - nolintlint
    - revive
    - sloglint
    # Not contextcheck: releasing the lock must continue after its context has ended, and this linter reports every
    # caller.

  settings:
    lll:
      line-length: 120

    depguard:
      rules:
        everywhere:
          files: ["$all"]
          deny:
            - pkg: github.com/stretchr/testify
              desc: tests use the standard library and go-cmp
            - pkg: github.com/pkg/errors
              desc: fmt.Errorf with %w wraps
            - pkg: math/rand$
              desc: math/rand/v2
        # Only programs may write to the default logger.
        libraries:
          files: ["$all", "!**/cmd/**", "!**/examples/**"]
          deny:
            - pkg: log$
              desc: log/slog, with the logger of the Config
        production:
          # Except for packages that only tests use, and the benchmarks.
          files:
            ["!$test", "!**/leadertest/*.go", "!**/pgtest/*.go", "!**/golden/*.go", "!**/demotest/*.go",
             "!**/rig/*.go", "!**/manual/*.go", "!**/testapp/*.go", "!**/userinput/*.go", "!**/bench/*.go"]
          deny:
            - pkg: testing$
              desc: production code has no test hooks

    errcheck:
      check-type-assertions: true
      exclude-functions:
        # There is nothing to do if closing a connection or writing a response fails. Files are different: the error of
        # Close shows whether the data was written.
        - (net.Conn).Close
        - (net.Listener).Close
        - (io.ReadCloser).Close
        - (*github.com/jackc/pgx/v5.Conn).Close
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln

    errorlint:
      errorf-multi: true

    forbidigo:
      analyze-types: true
      forbid:
        # time.Sleep is allowed, because it takes no real time in a testing/synctest bubble.
        - pattern: ^time\.(After|Tick)$
          pkg: ^time$
          msg: use one time.NewTicker or time.NewTimer per loop, with a deferred Stop
        - pattern: ^fmt\.Print(|f|ln)$
          pkg: ^fmt$
          msg: write to the io.Writer that the caller passed

    funlen:
      lines: 60
      # Count only lines: a function should fit on the screen.
      statements: -1
      ignore-comments: true

    gocritic:
      enabled-tags: [diagnostic]
      enabled-checks:
        - emptyStringTest
        - typeUnparen
        - yodaStyleExpr
      disabled-checks:
        # It reports text with parentheses.
        - commentedOutCode

    govet:
      enable-all: true
      disable:
        # It orders fields by size. This project groups them by owner.
        - fieldalignment
        # `if err := …` is idiomatic even if the function has another err.
        - shadow

    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false

    revive:
      # This list replaces the default rules.
      rules:
        - name: blank-imports
        - name: context-as-argument
          arguments:
            # testing.TB comes first in test helpers.
            - allow-types-before: "*testing.T,*testing.B,*testing.F,testing.TB"
        - name: context-keys-type
        - name: dot-imports
        - name: duplicated-imports
        - name: early-return
        - name: empty-block
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: errorf
        - name: exported
          arguments: [sayRepetitiveInsteadOfStutters]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: time-naming
        - name: unexported-return
        - name: unreachable-code
        - name: unused-parameter
        - name: use-any
        - name: var-declaration
        - name: var-naming
        - name: waitgroup-by-value

    sloglint:
      attr-only: true
      context: all
      key-naming-case: snake
      no-global: all
      static-msg: true

    staticcheck:
      checks:
        - all
        # revive checks package comments.
        - -ST1000
        # revive checks names (var-naming).
        - -ST1003

    usetesting:
      # Off, because cleanup functions run after t.Context has ended.
      context-background: false
      context-todo: true
      os-temp-dir: true

  exclusions:
    # Report exclusions that match nothing.
    warn-unused: true
    rules:
      - path: _test\.go$
        linters:
          # A test may be long if it reads from top to bottom.
          - funlen
          # Tests check the errors that matter in their assertions.
          - errcheck
          # Tests stop their processes with Stop. A context would kill them before their cleanup.
          - noctx
          # time.After is fine in a test, which waits only once. Test binaries that run as child processes print to
          # stdout.
          - forbidigo
      # Examples show what matters, in as few lines as possible.
      - path: ^examples/
        linters: [errcheck, forbidigo, gocritic]
      # Programs print to stdout.
      - path: ^cmd/
        linters: [forbidigo]
        text: fmt\.Print
      # Processes are stopped with a signal first. A context would kill them at once.
      - linters: [noctx]
        text: os/exec\.Command must not be called
      # Releases ship the classic format of dashboards (ADR 20).
      - path: ^dev/dashboards/
        linters: [staticcheck]
        text: "SA1019: .*DashboardBuilder is deprecated"
      # Listening on a local address does not block.
      - linters: [noctx]
        text: net\.Listen(Packet)? must not be called

formatters:
  enable:
    - gofumpt
    - goimports
  settings:
    gofumpt:
      extra:
        group-params: true
    goimports:
      local-prefixes: [github.com/plexsphere/leader-exporter]
  exclusions:
    # Do not format generated code.
    generated: lax

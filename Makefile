# Run make without a target to list the targets.

GO ?= go
# Builds, tests and linters use the same flags, so that Go compiles each package only once.
export CGO_ENABLED ?= 0
export GOFLAGS := $(sort $(GOFLAGS) -trimpath)
# Flags for "plexsphere-demo up", for example: make demo DEMO_FLAGS='--replicas 3'
DEMO_FLAGS ?=
# How long "make fuzz" runs each function.
FUZZTIME ?= 30s

# Duration of "make chaos" and "make chaos-simulated". To repeat a run, set SEED to the value that it printed.
SECONDS ?= 60
HOURS ?= 1000
SEED ?=

# PostgreSQL versions for "make test-matrix": the oldest supported and the newest.
PG_MAJORS ?= 14 18

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS := -X github.com/prometheus/common/version.Version=$(VERSION)

# Runs a command and prints how long it took: @$(TIMED) command
TIMED = tools/timed.sh $@

include release/release.mk

# The parts of "make test" and "make test-long", in order. Those that fail fastest come first.
TESTS := test-setup test-lint-and-unit
LONG_TESTS := test-long-setup test-faults-and-tools test-soak-and-plugin test-load test-pages \
	test-compat test-episodes test-bench test-packages test-release test-matrix

.DEFAULT_GOAL := help

.PHONY: help
help: ## List the targets
	@awk -F ':.*## ' '/^[a-z0-9-]+:.*## / { printf "  %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

.PHONY: demo
demo: demo-setup ## Run PostgreSQL, replicas, the exporter, Prometheus and Alertmanager on this machine
	@[ -x bin/plexsphere-demo ] || echo "compiling; the first time, this takes one to two minutes"
	@tools/timed.sh compiling $(MAKE) -s build
	@bin/plexsphere-demo up $(DEMO_FLAGS)

.PHONY: demo-setup
demo-setup:
	@tools/setup.sh go postgresql psql prometheus alertmanager

.PHONY: build
build: ## Build the commands into bin/
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: setup
setup: ## Install the programs that tests and demo need (as root), or list them
	@tools/setup.sh $(TEST_NEEDS) $(LONG_NEEDS)
	@tools/kubernetes.sh >/dev/null

TEST_NEEDS = go cc git postgresql pgbouncer psql prometheus promtool alertmanager amtool chromium curl
LONG_NEEDS = npm micromamba $(HA_NEEDS) $(BENCH_NEEDS) $(PACKAGE_NEEDS)

# Run a separate make for each part, because the parts must run in order, even with -j.
.PHONY: test test-long
test: ## Run the linter and the quick tests
	@set -e; for part in $(TESTS); do $(MAKE) --no-print-directory $$part; done

test-long: ## Run the long tests: faults, chaos, load, alerts, the plugin, PostgreSQL 14 and 18
	@set -e; for part in $(LONG_TESTS); do $(MAKE) --no-print-directory $$part; done

.PHONY: $(TESTS) $(LONG_TESTS)
test-setup:
	@$(TIMED) tools/setup.sh $(TEST_NEEDS)

test-long-setup:
	@$(TIMED) $(MAKE) --no-print-directory setup

# The tests wait often. What they leave of the machine serves the linter, which a new machine must compile first.
test-lint-and-unit:
	@$(TIMED) $(MAKE) --no-print-directory -j 2 test-unit test-lint-behind test-dev

.PHONY: test-unit test-dev test-lint test-lint-behind
test-lint:
	@$(TIMED) $(MAKE) --no-print-directory lint-root

# The race detector needs cgo, but the programs that tests build do not. The linter runs go vet.
RACE = -race -vet=off -exec 'env CGO_ENABLED=0'

test-unit:
	@CGO_ENABLED=1 $(TIMED) $(GO) test $(RACE) -shuffle=on -count=1 ./...

# The module dev has the code whose dependencies must not reach users. Its tests save screenshots in .cache/artefacts.
test-dev:
	@LEADER_EXPORTER_ARTEFACTS=$(CURDIR)/.cache/artefacts CGO_ENABLED=1 $(TIMED) \
		$(GO) -C dev test $(RACE) -shuffle=on -count=1 ./...

# Long tests are in files with the build tag long. The prefix of a test's name determines the part that runs it.
# Some run more rounds with ALL_ROUNDS=1.
LONG = test -tags long -vet=off -count=1 $(if $(ALL_ROUNDS),,-short)
# The folders with a test whose name has this prefix: $(call folders_with,Load)
# A second argument names another module.
folders_with = $(shell cd ./$2 && grep -rlE --include='*_test.go' --exclude-dir=node_modules --exclude-dir=dev \
	'^func Test($1)' . | xargs -n 1 dirname | sort -u)

# Tests of faults mostly wait. Meanwhile, one processor compiles and checks two large modules, with the lowest priority.
test-faults-and-tools:
	@$(TIMED) $(MAKE) --no-print-directory -j 2 --output-sync=target test-all-faults test-tools-behind

.PHONY: test-all-faults test-faults test-chaos test-ha test-tools test-tools-behind test-rules-3
test-all-faults:
	@set -e; for part in test-faults test-chaos test-ha; do $(MAKE) --no-print-directory $$part; done

test-tools:
	@set -e; for part in test-rules-3 lint-bench; do GOMAXPROCS=1 $(TIMED) $(MAKE) --no-print-directory $$part; done

# go test prints the measured times only if it runs in the package's folder.
test-faults: ## Inject faults on a real PostgreSQL and print the measured times with their limits
	@CGO_ENABLED=1 $(TIMED) $(GO) -C leader $(LONG) $(RACE) -shuffle=on -run '^Test(Fault|Cost)'

test-chaos:
	@CGO_ENABLED=1 LEADER_CHAOS_SECONDS=27 tools/timed.sh "$@ on real parts" \
		$(GO) -C leader $(LONG) $(RACE) -run '^TestChaosReal$$'
	@LEADER_CHAOS_HOURS=60 tools/timed.sh "$@ simulated" $(GO) -C leader $(LONG) -run '^TestChaosSimulated$$'

# The leader of three replicas is killed every five seconds.
test-soak:
	@LEADER_SOAK_SECONDS=120 $(TIMED) $(GO) -C cmd/plexsphere-demo $(LONG) -v -run '^TestSoak'

# The soak test mostly waits, so the plugin is tested at the same time.
test-soak-and-plugin:
	@$(TIMED) $(MAKE) --no-print-directory -j 2 --output-sync=target test-soak test-plugin-behind

# Run the target with the lowest priority.
.PHONY: test-soak test-plugin test-plugin-behind
test-lint-behind test-plugin-behind test-tools-behind: %-behind:
	@nice -n 19 $(MAKE) --no-print-directory $*

HA_NEEDS = postgresql pgbouncer patroni etcd haproxy prometheus
# Each round takes up to a minute. Without a SEED, each run injects other faults.
ROUNDS ?= 3

test-ha: ## Inject ROUNDS (3) faults into a failover cluster of Patroni, with SEED
	@tools/setup.sh go $(HA_NEEDS)
	@LEADER_HA_ROUNDS=$(ROUNDS) LEADER_HA_SEED=$(SEED) $(TIMED) \
		$(GO) -C internal/testing/hacluster $(LONG) -timeout 0 -v -run '^TestHA'

# Load tests run alone, because they would delay the election in other tests.
test-load:
	@CGO_ENABLED=1 $(TIMED) $(GO) $(LONG) $(RACE) -p 1 -run '^TestLoad' $(call folders_with,Load)

.PHONY: test-pages test-bench
# Check that all benchmarks work. The measurements of this short run are meaningless.
test-bench:
	@tools/timed.sh "$@ tests" $(GO) -C $(BENCH) test -vet=off -count=1 ./...
	@tools/timed.sh "$@ smoke" $(GO) -C $(BENCH) run . -smoke

# Build what people install, and install or run it.
.PHONY: test-release
test-release:
	@tools/timed.sh "$@ lint" $(MAKE) --no-print-directory lint-release
	@$(RELEASE_ENV) tools/timed.sh "$@ tests" $(GO) -C release test -vet=off -count=1 -timeout 40m ./...

# Inject a fault into each of a dozen deployments and check that only the right alerts fire. Also run the other long
# tests. They run alone: beside a compiler, the many replicas cannot connect to PostgreSQL within half a second.
test-pages:
	@$(TIMED) $(GO) $(LONG) -p 1 -v -run '^Test(Pages|Long)' $(call folders_with,Pages|Long)
	@tools/timed.sh "$@ in dev" $(GO) -C dev $(LONG) -p 1 -v -run '^TestLong' $(call folders_with,Long,dev)

test-episodes: ## Inject gaps, overlaps and crashes, and print what the alerts say about each
	@tools/setup.sh go postgresql prometheus alertmanager
	@$(TIMED) $(GO) -C internal/demo/stack $(LONG) -parallel 3 -timeout 20m -v -run '^TestEpisodes'

# The engine is in a separate module, because it needs about 100 others. The linter runs go vet.
PROMETHEUS_3 = tools/prometheus3

test-rules-3: ## Run the tests of the alert rules on the engine of Prometheus 3
	@tools/setup.sh go
	@tools/timed.sh "$@ tests" $(GO) -C $(PROMETHEUS_3) test -vet=off -count=1 ./...
	@tools/timed.sh "$@ lint" $(MAKE) --no-print-directory lint-rules-3

# As in: make proof DSN=postgres://me@db.example/scratch PROOF_FLAGS=--handovers=100
PROOF_FLAGS ?=

.PHONY: proof
proof: ## Count the late transactions of replaced leaders, on the server at DSN or on one of its own
	@tools/setup.sh go $(if $(DSN),,postgresql)
	@$(GO) run ./internal/proof $(PROOF_FLAGS)

.PHONY: chaos
chaos: test-setup ## Inject random faults into five replicas on a real PostgreSQL for SECONDS (60), with SEED
	@LEADER_CHAOS_SECONDS=$(SECONDS) LEADER_CHAOS_SEED=$(SEED) $(GO) -C leader $(LONG) -timeout 0 -run '^TestChaosReal$$'

.PHONY: chaos-simulated
chaos-simulated: ## Like chaos, but on a simulated server for HOURS (1000) of simulated time
	@LEADER_CHAOS_HOURS=$(HOURS) LEADER_CHAOS_SEED=$(SEED) $(GO) -C leader $(LONG) -timeout 0 -run '^TestChaosSimulated$$'

# Packages whose tests depend on the PostgreSQL version. LEADER_EXPORTER_PG_MAJOR makes pgtest check the version.
MATRIX_PACKAGES = $(wildcard ./collector ./internal/testing/pgserver ./leader ./lockwatch ./schedule)

# To include the long tests: make test-matrix MATRIX_FLAGS='-tags long'
MATRIX_FLAGS =

test-matrix: ## Run the PostgreSQL tests on the oldest and the newest version
	@set -e; for major in $(PG_MAJORS); do \
		bin=$$(tools/postgres.sh $$major); \
		"$$bin/postgres" --version; \
		LEADER_EXPORTER_PG_BIN=$$bin LEADER_EXPORTER_PG_MAJOR=$$major CGO_ENABLED=1 tools/timed.sh "$@ on $$major" \
			$(GO) test $(RACE) -parallel 4 -shuffle=on -count=1 $(MATRIX_FLAGS) $(MATRIX_PACKAGES:=/...); \
		LEADER_EXPORTER_PG_BIN=$$bin LEADER_EXPORTER_PG_MAJOR=$$major tools/timed.sh "$@ on $$major: the guard" \
			$(GO) $(LONG) -run '^TestLongGuard' ./internal/proof; \
	done

# The Grafana plugin is a separate module. Its folders are listed here, because node_modules also contains Go code. The
# linter, the tests and the build use the same flags, so that the SDK is compiled only once. That takes minutes.
PLUGIN = grafana-plugin
PLUGIN_PACKAGES = ./pkg/... ./pack
# Packages that also run with the race detector. The default excludes those that need the SDK, to save time. To test all
# of them: make test-plugin PLUGIN_RACE=./pkg/...
PLUGIN_RACE = ./pkg/exporter
PLUGIN_ENV = CGO_ENABLED=0 GOFLAGS='-tags=arrow_json_stdlib -trimpath -buildvcs=false -p=2'
PLUGIN_MACHINES = linux/amd64 linux/arm64 darwin/arm64
PLUGIN_VERSION = $(shell sed -n 's/^  "version": "\(.*\)",/\1/p' $(PLUGIN)/package.json)
PLUGIN_BUILD_INFO = {"pluginID":"plexsphere-leader-datasource","version":"$(PLUGIN_VERSION)"}
PLUGIN_LDFLAGS = -s -w -X github.com/grafana/grafana-plugin-sdk-go/build/buildinfo.buildInfoJSON=$(PLUGIN_BUILD_INFO)

$(PLUGIN)/node_modules/.package-lock.json: $(PLUGIN)/package.json $(PLUGIN)/package-lock.json $(PLUGIN)/.npmrc
	cd $(PLUGIN) && npm ci --prefer-offline --loglevel=error
	@touch $@

# SOURCE_DATE_EPOCH is the time of the commit, so that the same commit always produces the same files.
.PHONY: plugin
plugin: $(PLUGIN)/node_modules/.package-lock.json ## Build the Grafana plugin in grafana-plugin/dist and as a zip file
	cd $(PLUGIN) && SOURCE_DATE_EPOCH=$$(git log -1 --format=%ct 2>/dev/null || echo 0) npm run --silent build
	@set -e; for machine in $(PLUGIN_MACHINES); do \
		echo "building the plugin for $$machine"; \
		$(PLUGIN_ENV) GOOS=$${machine%/*} GOARCH=$${machine#*/} $(GO) -C $(PLUGIN) build -ldflags '$(PLUGIN_LDFLAGS)' \
			-o dist/gpx_leader_$${machine%/*}_$${machine#*/} ./pkg; \
	done
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) run ./pack

# Builds the plugin only for this machine, because each platform takes minutes. The linter runs go vet.
test-plugin: ## Build and test the Grafana plugin, and test what all dashboards show
	@tools/setup.sh promtool
	@tools/timed.sh "$@ npm ci" $(MAKE) --no-print-directory $(PLUGIN)/node_modules/.package-lock.json
	@tools/timed.sh "$@ lint" $(MAKE) --no-print-directory lint-plugin
	@tools/timed.sh "$@ frontend" $(MAKE) --no-print-directory plugin-frontend
	@tools/timed.sh "$@ package" $(MAKE) --no-print-directory plugin-package
	@tools/timed.sh "$@ backend" $(MAKE) --no-print-directory plugin-backend

.PHONY: plugin-frontend plugin-package plugin-backend
plugin-frontend:
	cd $(PLUGIN) && npm run --silent typecheck && npm run --silent lint && npm run --silent test

plugin-package:
	@$(MAKE) --no-print-directory plugin PLUGIN_MACHINES=$$($(GO) env GOOS)/$$($(GO) env GOARCH)
	cd $(PLUGIN) && npm run --silent test:package

plugin-backend:
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -shuffle=on -count=1 $(PLUGIN_PACKAGES)
	$(PLUGIN_ENV) CGO_ENABLED=1 $(GO) -C $(PLUGIN) test -race -vet=off -shuffle=on -count=1 $(PLUGIN_RACE)

# With the plugin's flags, these tests reuse what "make build" and "make test-plugin" have compiled.
COMPAT = $(PLUGIN_ENV) $(TIMED) $(GO) -C dev/compat $(LONG) -vet=off -timeout 20m -run '^TestCompat'

test-compat: bin/apidiff ## Check that the API, commands, metrics and history of each release still work
	@$(COMPAT)

.PHONY: add-release
add-release: bin/apidiff ## Record the checkout as the release VERSION, for test-compat
	@[ '$(origin VERSION)' != file ] || { echo 'name the release: make add-release VERSION=v0.1.0'; exit 1; }
	@$(COMPAT) -add '$(VERSION)'

# Set GRAFANA_URL, GRAFANA_USER, GRAFANA_PASSWORD, LEADER_EXPORTER_URL and PROMETHEUS_URL. The Grafana server must be
# able to reach the last two, and must have the plugin installed. The pictures are written to .cache/grafana.
.PHONY: test-grafana
test-grafana: ## Check the dashboards on the Grafana server at GRAFANA_URL, and take pictures of them
	@$(GO) -C dev run ./testgrafana

# Run a separate make for each part, because golangci-lint cannot run twice at the same time.
.PHONY: lint lint-root lint-plugin lint-bench lint-rules-3 lint-release
lint: ## Check formatting and go.mod, and run go vet and golangci-lint
	@$(MAKE) --no-print-directory lint-root
	@$(MAKE) --no-print-directory lint-plugin
	@$(MAKE) --no-print-directory lint-bench
	@$(MAKE) --no-print-directory lint-rules-3
	@$(MAKE) --no-print-directory lint-release

lint-root: bin/golangci-lint
	$(GO) mod tidy -diff
	bin/golangci-lint fmt --diff
	bin/golangci-lint run ./...
	$(GO) -C dev mod tidy -diff
	cd dev && ../bin/golangci-lint run ./...

lint-plugin: bin/golangci-lint
	$(GO) -C $(PLUGIN) mod tidy -diff
	cd $(PLUGIN) && $(PLUGIN_ENV) ../bin/golangci-lint run $(PLUGIN_PACKAGES)

lint-bench: bin/golangci-lint
	$(GO) -C $(BENCH) mod tidy -diff
	cd $(BENCH) && ../bin/golangci-lint run ./...

lint-rules-3: bin/golangci-lint
	$(GO) -C $(PROMETHEUS_3) mod tidy -diff
	cd $(PROMETHEUS_3) && ../../bin/golangci-lint run ./...

# actionlint is in no go.mod, because it needs an older version of a module than our other tools do. Without the flags,
# its findings depend on the programs that are installed.
lint-release: bin/golangci-lint
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 -shellcheck= -pyflakes=
	$(GO) -C release mod tidy -diff
	cd release && $(RELEASE_ENV) ../bin/golangci-lint run ./...

# tools/go.mod pins the versions of the tools. It is a separate module, so that their dependencies do not affect this
# one. Building the linter takes minutes; -p 2 leaves some processors for other work.
bin/golangci-lint: tools/go.mod tools/go.sum
	@echo "building golangci-lint; this takes a few minutes, but only once"
	$(GO) -C tools build -p 2 -o ../$@ github.com/golangci/golangci-lint/v2/cmd/golangci-lint
	@touch $@

bin/apidiff: tools/go.mod tools/go.sum
	$(GO) -C tools build -o ../$@ golang.org/x/exp/cmd/apidiff
	@touch $@

bin/benchstat: tools/go.mod tools/go.sum
	$(GO) -C tools build -o ../$@ golang.org/x/perf/cmd/benchstat
	@touch $@

.PHONY: tidy
tidy: ## Run go mod tidy in each module; the others depend on the main one
	@set -e; for module in . dev $(PLUGIN) $(BENCH) release tools $(PROMETHEUS_3); do $(GO) -C $$module mod tidy; done

.PHONY: format
format: bin/golangci-lint ## Format the Go code
	bin/golangci-lint fmt

.PHONY: fuzz
fuzz: ## Run each fuzz test for FUZZTIME (30s)
	@tools/fuzz.sh $(FUZZTIME)
	@cd $(PLUGIN) && $(PLUGIN_ENV) ../tools/fuzz.sh $(FUZZTIME) $(PLUGIN_PACKAGES)

# Only packages whose tests import internal/testing/golden have the flag -update.
GOLDEN_PACKAGES = $(shell $(GO) list -f '{{.ImportPath}} {{.TestImports}} {{.XTestImports}}' ./... | \
	sed -n '/internal\/testing\/golden/s/ .*//p')

.PHONY: golden
golden: ## Update the golden files; review the diff like code
	$(GO) -C dev test -count=1 ./dashboards -update
	@set -- $(GOLDEN_PACKAGES); if [ $$# -eq 0 ]; then echo "no golden files"; else $(GO) test -count=1 "$$@" -update; fi
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -count=1 -run '^TestFramesMatchGoldenFiles$$' \
		./pkg/plugin -update
	$(RELEASE_ENV) $(GO) -C release test -count=1 -run '^TestPlainManifestsAreThoseOfTheChart$$' ./chart -update

# The benchmarks take about a quarter of an hour. Run nothing else on the machine. See docs/performance.md.
BENCH = bench
BENCH_NEEDS = prometheus-sql-exporter prometheus-postgres-exporter
# For example: make bench BENCH_FLAGS='-update ../docs/performance.md'
BENCH_FLAGS ?=

.PHONY: bench
bench: ## Compare with sql_exporter, postgres_exporter and client-go, and print the table of docs/performance.md
	@tools/setup.sh go git postgresql $(BENCH_NEEDS)
	@$(GO) -C $(BENCH) run . $(BENCH_FLAGS)

.PHONY: bench-go
bench-go: bin/benchstat ## Run the Go benchmarks; to compare two results, use bin/benchstat
	$(GO) test -run '^$$' -bench . -benchmem ./...
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -run '^$$' -bench . -benchmem $(PLUGIN_PACKAGES)

.PHONY: pictures
pictures: ## Make the pictures of the status page in docs/images
	@tools/setup.sh go postgresql chromium
	@LEADER_EXPORTER_ARTEFACTS=$(CURDIR)/docs/images $(GO) -C dev test -count=1 -run '^TestStatusPageInEachState$$' \
		./exporter

.PHONY: docs
docs: ## Build the documentation as a website into .cache/site
	@tools/setup.sh mkdocs
	@mkdocs build --quiet --strict
	@echo "open .cache/site/index.html"

.PHONY: clean
clean: ## Delete all build results
	rm -rf bin dist .cache coverage.out $(PLUGIN)/node_modules $(PLUGIN)/dist $(PLUGIN)/*.zip

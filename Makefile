# Run make without a target to list the targets.

MAKEFLAGS += --no-print-directory

GO ?= go
# Builds, tests and linters use the same flags, so that Go compiles each package only once.
export CGO_ENABLED ?= 0
export GOFLAGS := $(sort $(GOFLAGS) -trimpath)
# Flags for "plexsphere-demo up" instead of --tour, for example: make demo DEMO_FLAGS='--replicas 3'
DEMO_FLAGS ?=

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo unknown)
LDFLAGS := -X github.com/prometheus/common/version.Version=$(VERSION)

# Runs a command and prints how long it took: @$(TIMED) command
TIMED = dev/tools/timed.sh $@

# "make test-strict" leaves out the two folders of dev that take minutes to compile. test-unit runs dev/sqldrivers.
DEV_OTHERS = dev/bench/ dev/release/ dev/sqldrivers/ dev/tools/
DEV_QUICK = $(patsubst dev/%/,./%/...,$(filter-out $(DEV_OTHERS),$(wildcard dev/*/)))

include dev/tests.mk dev/tools/thanos/thanos.mk dev/plugin.mk dev/release/release.mk

.DEFAULT_GOAL := help

.PHONY: help
help:
	@awk -F ':.*## ' '/^##@ / { printf "%s%s\n", gap, substr($$0, 5); gap = "\n" } \
		/^[a-z0-9-]+:.*## / { printf "  %-15s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

##@ Start here

.PHONY: demo
demo: demo-setup ## Run replicas and their monitoring on this machine, and show the pages for no leader and two
	@[ -x bin/plexsphere-demo ] || echo "compiling; the first time, this takes one to two minutes"
	@dev/tools/timed.sh compiling $(MAKE) -s build
	@bin/plexsphere-demo up $(or $(strip $(DEMO_FLAGS)),--tour)

.PHONY: demo-setup
demo-setup:
	@dev/tools/setup.sh go postgresql psql prometheus alertmanager

.PHONY: build
build: ## Build the commands into bin/
	CGO_ENABLED=0 $(GO) build -trimpath -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: test
test: test-setup ## Run the quick tests of the main module
	@$(TIMED) $(GO) $(TEST) -p 3 -parallel 3 -shuffle=on ./...

.PHONY: test-strict
test-strict: ## Run the race detector, the check of the manifests and the quick tests in dev
	@dev/tools/setup.sh $(STRICT_NEEDS)
	+@$(TIMED) $(MAKE) -j 2 $(STRICT_PARTS)

# Run a separate make for each part, because golangci-lint cannot run twice at the same time.
.PHONY: lint lint-root lint-dev lint-plugin lint-rules-3 lint-workflows lint-python
lint: ## Check formatting and go.mod, and run the linters for Go, Python and the workflows
	@dev/tools/setup.sh go
	+@$(TIMED) sh -c '$(call in_order,lint-root lint-dev lint-plugin lint-rules-3 lint-workflows lint-python)'

lint-root: bin/golangci-lint
	$(GO) mod tidy -diff
	bin/golangci-lint fmt --diff
	bin/golangci-lint run ./...

lint-dev: bin/golangci-lint
	$(GO) -C dev mod tidy -diff
	cd dev && ../bin/golangci-lint run ./...

lint-plugin: bin/golangci-lint
	$(GO) -C $(PLUGIN) mod tidy -diff
	cd $(PLUGIN) && $(PLUGIN_ENV) ../bin/golangci-lint run $(PLUGIN_PACKAGES)

lint-rules-3: bin/golangci-lint
	$(GO) -C $(PROMETHEUS_3) mod tidy -diff
	cd $(PROMETHEUS_3) && ../../../bin/golangci-lint run ./...

# actionlint is in no go.mod, because it needs an older version of a module than our other tools do. Without the flags,
# its findings depend on the programs that are installed.
lint-workflows:
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12 -shellcheck= -pyflakes=

# Another Python on the PATH would not see Debian's packages.
PYTHON = $(or $(LEADER_EXPORTER_PYTHON),/usr/bin/python3)

lint-python:
	@dev/tools/setup.sh $(PYTHON_NEEDS)
	$(PYTHON) -m flake8 --max-line-length=120 examples/python
	$(PYTHON) -m mypy --strict --cache-dir=.cache/mypy examples/python

# dev/tools/go.mod pins the versions of the tools. It is a separate module, so that their dependencies do not affect
# this one. Building the linter takes minutes; -p 2 leaves some processors for other work.
bin/golangci-lint: dev/tools/go.mod dev/tools/go.sum
	@echo "building golangci-lint; this takes a few minutes, but only once"
	$(GO) -C dev/tools build -p 2 -o ../../$@ github.com/golangci/golangci-lint/v2/cmd/golangci-lint
	@touch $@

bin/apidiff: dev/tools/go.mod dev/tools/go.sum
	$(GO) -C dev/tools build -o ../../$@ golang.org/x/exp/cmd/apidiff
	@touch $@

bin/benchstat: dev/tools/go.mod dev/tools/go.sum
	$(GO) -C dev/tools build -o ../../$@ golang.org/x/perf/cmd/benchstat
	@touch $@

##@ Change the code

.PHONY: setup
setup: ## Install the programs that tests and demo need, or list them
	@dev/tools/setup.sh $(STRICT_NEEDS) $(LONG_NEEDS)
	@dev/tools/kubernetes.sh >/dev/null

.PHONY: clean
clean: ## Delete all build results
	rm -rf bin dist .cache coverage.out $(PLUGIN)/node_modules $(PLUGIN)/dist $(PLUGIN)/*.zip

.PHONY: tidy
tidy: ## Run go mod tidy in each module; the others depend on the main one
	@set -e; for module in . dev $(PLUGIN) dev/tools $(PROMETHEUS_3); do $(GO) -C $$module mod tidy; done

.PHONY: format
format: bin/golangci-lint ## Format the Go code
	bin/golangci-lint fmt

# Only packages whose tests import internal/testing/golden have the flag -update.
GOLDEN_PACKAGES = $(shell $(GO) list -f '{{.ImportPath}} {{.TestImports}} {{.XTestImports}}' ./... | \
	sed -n '/internal\/testing\/golden/s/ .*//p')

# These tests compare a generated file with its source, and write it with -update.
GENERATORS = -vet=off -count=1 -run '^Test(Shipped.*|Documentation.*|.*Chart.*|ExampleConfig|OpenAPIFile.*)$$'
GENERATING = ./alerts ./internal/demo/promconfig ./internal/exporter/web
# These write the tables of flags and metrics. They run one after another, because several write to the same page.
TABLES = -p 1 -vet=off -count=1 -run '^TestDocumentation' ./background ./cmd/leader-exporter ./collector \
	./internal/exporter/jobs

.PHONY: generate verify
generate: ## Write the rule files, dashboards, manifests and tables of the docs from their sources
	@$(GO) test $(GENERATORS) $(GENERATING) -update
	@$(GO) test $(TABLES) -update
	@$(GO) -C dev test $(GENERATORS) ./dashboards -update
	@dev/tools/manifests.sh write

verify: ## Check that "make generate" would change nothing
	@$(GO) test $(GENERATORS) $(GENERATING)
	@$(GO) test $(TABLES)
	@$(GO) -C dev test $(GENERATORS) ./dashboards
	@dev/tools/manifests.sh check

.PHONY: golden
golden: generate ## Also update the expected output of tests; review the diff like code
	@set -- $(GOLDEN_PACKAGES); if [ $$# -eq 0 ]; then echo "no golden files"; else $(GO) test -count=1 "$$@" -update; fi
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -count=1 -run '^TestFramesMatchGoldenFiles$$' \
		./pkg/plugin -update

##@ Measure and document

# Run nothing else on the machine while the benchmarks run. See docs/performance.md.
BENCH = dev/bench
BENCH_NEEDS = prometheus-sql-exporter prometheus-postgres-exporter
# For example: make bench BENCH_FLAGS='-update ../../docs/performance.md'
BENCH_FLAGS ?=

.PHONY: bench
bench: ## Compare with sql_exporter, postgres_exporter and client-go, and print the tables of the manual
	@dev/tools/setup.sh go git postgresql $(BENCH_NEEDS)
	@$(GO) -C $(BENCH) run . $(BENCH_FLAGS)

.PHONY: bench-go
bench-go: bin/benchstat ## Run the Go benchmarks; to compare two results, use bin/benchstat
	$(GO) test -run '^$$' -bench . -benchmem ./...
	$(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -run '^$$' -bench . -benchmem $(PLUGIN_PACKAGES)

.PHONY: pictures
pictures: ## Make the pictures of the status page and the dashboards
	@dev/tools/setup.sh go postgresql psql chromium promtool node
	@$(MAKE) --silent $(PLUGIN)/node_modules/.package-lock.json
	@cd $(PLUGIN) && node screens/pictures.mjs ../docs/images
	@DASHBOARD_PICTURE=$(CURDIR)/$(PLUGIN)/dashboard.png $(PLUGIN_ENV) $(GO) -C $(PLUGIN) test -vet=off -count=1 \
		-run '^TestDashboardCutsNoNames$$' ./pkg/plugin
	@LEADER_EXPORTER_ARTEFACTS=$(CURDIR)/docs/images $(GO) -C dev test -count=1 \
		-run '^TestStatusPage(InEachState|ShowsJobs)$$' ./e2e/exporter

.PHONY: docs
docs: ## Build the documentation as a website into .cache/site
	@dev/tools/setup.sh mkdocs
	@mkdocs build --quiet --strict
	@echo "open .cache/site/index.html"

# The two recipes of docs/scale-out.md. Only test-thanos compiles Thanos.

THANOS = dev/tools/thanos
CLUSTERS = $(TIMED) $(GO) -C dev/e2e/clusters $(LONG) -v

.PHONY: test-clusters test-thanos
test-clusters:
	@$(CLUSTERS) -run '^TestClusters' -skip Thanos

test-thanos: bin/thanos ## Page from two clusters through Thanos; only the weekly workflow runs this
	@dev/tools/setup.sh go postgresql prometheus alertmanager
	@PATH="$(CURDIR)/bin:$$PATH" $(CLUSTERS) -run '^TestClusters.*Thanos'

# Thanos needs these tags. It links faster without symbols.
bin/thanos: $(THANOS)/go.mod $(THANOS)/go.sum
	@echo "building Thanos; this takes many minutes, but only once"
	GOGC=400 $(GO) -C $(THANOS) build -tags slicelabels,disable_grpc_modules -ldflags='-s -w' -o ../../../$@ \
		github.com/thanos-io/thanos/cmd/thanos
	@touch $@

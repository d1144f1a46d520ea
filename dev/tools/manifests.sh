#!/bin/sh
# Usage: dev/tools/manifests.sh write|check
#
# Renders the plain manifests in deploy/kubernetes from the Helm chart. It writes them, or compares them.
set -eu

cd "$(dirname "$0")/../.."
mode=${1-}
case $mode in
write) ;;
check)
	# "make test-strict" must work on a machine that has only Debian's packages.
	if ! command -v micromamba >/dev/null; then
		echo "manifests: deploy/kubernetes is not checked, because micromamba is needed to install Helm"
		exit 0
	fi
	;;
*) echo "usage: dev/tools/manifests.sh write|check" >&2 && exit 2 ;;
esac

helm=$(dev/tools/kubernetes.sh helm)/bin/helm
scratch=$(mktemp -d)
trap 'rm -r "$scratch"' EXIT

# manifest FILE HEAD ARGUMENT... renders one file. Helm gets an empty environment, so that it finds no cluster of yours.
manifest() {
	file=deploy/kubernetes/$1
	printf '# Made from deploy/helm/leader-exporter by make generate.\n%b' "$2" >"$scratch/new"
	shift 2
	env -i HOME="$scratch" "$helm" template leader-exporter deploy/helm/leader-exporter --namespace=monitoring "$@" \
		>"$scratch/rendered" 2>"$scratch/log" || { cat "$scratch/log" >&2 && exit 1; }
	# These files are for any namespace, and Helm does not manage them.
	sed -E '\,^(  namespace|    helm.sh/chart|    app.kubernetes.io/(managed-by|version)): ,d' "$scratch/rendered" \
		>>"$scratch/new"
	if [ "$mode" = write ]; then
		cp "$scratch/new" "$file"
	elif ! diff -u "$file" "$scratch/new"; then
		echo "$file differs from the chart; edit only the chart, and run make generate" >&2
		exit 1
	fi
}

manifest leader-exporter.yaml \
	'# After a change of the ConfigMap, run: kubectl rollout restart deployment leader-exporter\n' \
	--values=deploy/helm/examples/minimal.yaml
manifest prometheus-operator.yaml '' --set=serviceMonitor.enabled=true,prometheusRule.enabled=true \
	--show-only=templates/servicemonitor.yaml --show-only=templates/prometheusrule.yaml

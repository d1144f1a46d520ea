#!/bin/sh
# Usage: tools/kubernetes.sh
#
# Installs kube-apiserver, etcd, kubectl and Helm from conda-forge, and prints their folder. It has the programs in bin/,
# and the resource definitions of the Prometheus Operator in crds/. Later calls use the installed files.
set -eu

kubernetes=1.34
helm=4.2
operator=v0.93.1

tools=$(cd "$(dirname "$0")" && pwd -P)
folder=$(dirname "$tools")/.cache/kubernetes/$kubernetes-$helm-$operator

# The file "complete" is written last, so that an interrupted installation starts again.
install() {
	"$tools/setup.sh" go micromamba
	echo "kubernetes: installing Kubernetes $kubernetes and Helm $helm from conda-forge"
	rm -rf "$folder"
	micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge \
		"kubernetes-server=$kubernetes" "kubernetes-client=$kubernetes" "kubernetes-helm=$helm" etcd
	module=github.com/prometheus-operator/prometheus-operator@$operator
	go -C / mod download "$module"
	mkdir "$folder/crds"
	for kind in podmonitors servicemonitors prometheusrules; do
		cp "$(go env GOMODCACHE)/$module/example/prometheus-operator-crd/monitoring.coreos.com_$kind.yaml" "$folder/crds"
	done
	touch "$folder/complete"
}

mkdir -p "$(dirname "$folder")"
# Other runs wait until this one has installed the programs.
exec 9>"$folder.lock"
flock 9
[ -e "$folder/complete" ] || install >&2 </dev/null
echo "$folder"

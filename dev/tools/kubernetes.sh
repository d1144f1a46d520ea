#!/bin/sh
# Usage: dev/tools/kubernetes.sh [helm]
#
# Installs kube-apiserver, etcd, kubectl, Helm and Kustomize from conda-forge, and prints their folder. It has the
# programs in bin/. Later calls use the installed files. With the argument helm, it installs only Helm.
set -eu

kubernetes=1.34
helm=4.2
kustomize=5.8

tools=$(cd "$(dirname "$0")" && pwd -P)
folder=$(cd "$tools/../.." && pwd -P)/.cache/kubernetes/$kubernetes-$helm-$kustomize
install=install
if [ "${1-}" = helm ]; then
	folder=$(dirname "$folder")/helm-$helm install=install_helm
fi

# The file "complete" is written last, so that an interrupted installation starts again.
install() {
	"$tools/setup.sh" micromamba
	echo "kubernetes: installing Kubernetes $kubernetes, Helm $helm and Kustomize $kustomize from conda-forge"
	rm -rf "$folder"
	micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge \
		"kubernetes-server=$kubernetes" "kubernetes-client=$kubernetes" "kubernetes-helm=$helm" etcd \
		"kustomize=$kustomize"
	touch "$folder/complete"
}

install_helm() {
	"$tools/setup.sh" micromamba
	echo "kubernetes: installing Helm $helm from conda-forge"
	rm -rf "$folder"
	micromamba create --yes --quiet --prefix "$folder" --override-channels --channel conda-forge "kubernetes-helm=$helm"
	touch "$folder/complete"
}

mkdir -p "$(dirname "$folder")"
# Other runs wait until this one has installed the programs.
exec 9>"$folder.lock"
flock 9
[ -e "$folder/complete" ] || $install >&2 </dev/null
echo "$folder"

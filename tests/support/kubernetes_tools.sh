#!/bin/sh
# Provides helm, kubectl, etcd and Kubernetes' control plane in DIR/bin:
# kubernetes_tools.sh DIR. Debian has only some of them, so they come from
# conda-forge.
set -eu
missing=
for program in helm kubectl etcd kube-apiserver kube-controller-manager \
    kube-scheduler; do
	[ -x "$1/bin/$program" ] || missing="$missing $program"
done
[ -n "$missing" ] || exit 0
command -v micromamba >/dev/null || {
	echo "Install micromamba, or link these programs into $1/bin:$missing" >&2
	exit 69
}
echo "Installing Helm and Kubernetes from conda-forge into $1"
rm -rf "$1"
micromamba create --quiet --yes --prefix "$1" --override-channels \
    --channel conda-forge kubernetes-helm=4 kubernetes-server=1.34 \
    kubernetes-client=1.34 etcd

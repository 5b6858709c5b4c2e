#!/usr/bin/env bash
# Installs the programs that the field tests run against Tenet. Does nothing if they are there, and starts no service.
#   from Debian        Patroni, PostgreSQL, Prometheus, Python's gRPC (needs root)
#   from conda-forge   kube-apiserver, kube-controller-manager and kubectl, in ~/.cache/tenet-field/kubernetes (needs micromamba)
set -euo pipefail
kubernetes=$HOME/.cache/tenet-field/kubernetes
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"

fail() { echo "get-field: $*" >&2; exit 1; }

packages=(patroni prometheus python3-etcd python3-etcd3 python3-grpcio)
# Any version will do. The metapackage could add a second one to the machine's own service.
compgen -G '/usr/lib/postgresql/*/bin/postgres' >/dev/null || packages+=(postgresql)
debian_install "${packages[@]}"

if [[ ! -x $kubernetes/bin/kube-apiserver || ! -x $kubernetes/bin/kube-controller-manager || ! -x $kubernetes/bin/kubectl ]]; then
  command -v micromamba >/dev/null || fail "this needs micromamba. Without it, put kube-apiserver, kube-controller-manager and kubectl 1.34 into $kubernetes/bin."
  micromamba create --quiet --yes --prefix "$kubernetes" --override-channels --channel conda-forge kubernetes-server=1.34 kubernetes-client=1.34 >&2
fi

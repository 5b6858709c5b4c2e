#!/usr/bin/env bash
# Gets the programs of a Kubernetes node for the chart's tests (tests/chart), into ~/.cache/tenet-node. Does nothing if they are there.
#   from Debian        containerd, runc and the network plugins. They are only unpacked, so no service starts. Python's gRPC (needs root)
#   from conda-forge   Kubernetes and CoreDNS (needs micromamba)
set -euo pipefail
dir=$HOME/.cache/tenet-node
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"

debian_install curl iproute2 libseccomp2 openssl python3-grpcio
if [[ ! -x $dir/kube/bin/kubelet ]]; then
  command -v micromamba >/dev/null || { echo "get-node: this needs micromamba" >&2; exit 1; }
  micromamba create --quiet --yes --prefix "$dir/kube" --override-channels --channel conda-forge kubernetes-{client,node,server}=1.34 coredns >&2
fi
if [[ ! -d $dir/debian ]]; then
  work=$(mktemp -d "$dir/download.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  env --chdir "$work" apt-get download -qq containerd containernetworking-plugins runc >&2
  for package in "$work"/*.deb; do dpkg-deb --extract "$package" "$work/files"; done
  mv "$work/files" "$dir/debian"
fi

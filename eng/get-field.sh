#!/usr/bin/env bash
# Installs the programs that the field tests run against Tenet. Does nothing if they are there, and starts no service.
#   from Debian        Patroni, PostgreSQL, Prometheus, Python's gRPC (needs root or sudo)
#   from conda-forge   kube-apiserver and kubectl, in ~/.cache/tenet-field/kubernetes (needs micromamba)
set -euo pipefail
kubernetes=$HOME/.cache/tenet-field/kubernetes
policy=/usr/sbin/policy-rc.d

fail() { echo "get-field: $*" >&2; exit 1; }
as_root() { if ((EUID == 0)); then "$@"; else sudo "$@"; fi; }

command -v dpkg-query >/dev/null || fail "this needs Debian or Ubuntu."
missing=()
for package in patroni postgresql prometheus python3-etcd python3-etcd3 python3-grpcio; do
  [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
done

if ((${#missing[@]} > 0)); then
  # Debian's packages start their services unless this file forbids it. A machine's own policy stays as it is.
  if [[ ! -e $policy ]]; then
    trap 'as_root rm -f "$policy"' EXIT
    printf '#!/bin/sh\nexit 101\n' | as_root install -m 0755 /dev/stdin "$policy"
  fi
  as_root apt-get -qq update >&2
  as_root env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=600 install -y --no-install-recommends "${missing[@]}" >&2

  # The services that came with this installation must not start at the next boot either.
  for package in "${missing[@]}"; do
    if [[ $package != python3-* ]] && command -v systemctl >/dev/null; then
      as_root systemctl --quiet disable "$package" >&2
    fi
  done
fi

if [[ ! -x $kubernetes/bin/kube-apiserver || ! -x $kubernetes/bin/kubectl ]]; then
  command -v micromamba >/dev/null || fail "this needs micromamba. Without it, put kube-apiserver and kubectl 1.34 into $kubernetes/bin."
  micromamba create --quiet --yes --prefix "$kubernetes" --override-channels --channel conda-forge kubernetes-server=1.34 kubernetes-client=1.34 >&2
fi

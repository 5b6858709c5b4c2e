#!/usr/bin/env bash
# Installs what a release needs beside the SDK, and prints the directory of helm and actionlint. Does nothing if they are there.
#   from Debian        rpm (needs root)
#   from conda-forge   helm and actionlint, in ~/.cache/tenet-release (needs micromamba)
set -euo pipefail
dir=$HOME/.cache/tenet-release
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"

if [[ ! -x $dir/bin/helm || ! -x $dir/bin/actionlint ]]; then
  command -v micromamba >/dev/null || { echo "get-release-tools: this needs micromamba. Without it, put helm and actionlint into $dir/bin." >&2; exit 1; }
  micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge kubernetes-helm=4.2 actionlint=1.7 >&2
fi
echo "$dir/bin"
command -v rpmbuild >/dev/null || debian_install rpm

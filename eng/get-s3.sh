#!/usr/bin/env bash
# Puts SeaweedFS, a server with the API of Amazon S3, where the tests of the archive look for it. Does nothing if it is there.
set -euo pipefail
dir=$HOME/.cache/tenet-s3
if [[ ! -x $dir/bin/weed ]]; then
  command -v micromamba >/dev/null || { echo "get-s3: this needs micromamba. Without it, put the program weed of SeaweedFS 4.18 into $dir/bin." >&2; exit 1; }
  micromamba create --quiet --yes --prefix "$dir" --override-channels --channel conda-forge seaweedfs=4.18 >&2
fi
echo "$dir"

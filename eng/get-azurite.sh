#!/usr/bin/env bash
# Puts Azurite, Microsoft's emulator of Azure Storage, where the tests of the archive look for it. Does nothing if it is there.
set -euo pipefail
dir=$HOME/.cache/tenet-azurite
if [[ ! -f $dir/node_modules/azurite/package.json ]]; then
  command -v npm >/dev/null || { echo "get-azurite: this needs Node.js and npm" >&2; exit 1; }
  npm install --prefix "$dir" --silent --no-audit --no-fund --no-update-notifier --ignore-scripts azurite@3.35.0 >&2
fi
echo "$dir"

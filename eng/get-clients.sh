#!/usr/bin/env bash
# Gets other people's clients: a browser for the console, and those that check Tenet's HTTP/2 and JSON. Does nothing if they are there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
dir=${TENET_OTHER_CLIENTS:-$HOME/.cache/tenet-clients}
status=0

debian_install chromium curl nghttp2-client python3-grpcio python3-etcd3 python3-etcd3gw || status=1

if [[ ! -d $dir/node_modules/@grpc/grpc-js ]]; then
  command -v npm >/dev/null || { echo "get-clients: grpc-js needs Node.js and npm" >&2; exit 1; }
  npm install --prefix "$dir" --silent --no-audit --no-fund --no-update-notifier --ignore-scripts @grpc/grpc-js@1.14 >&2
fi
exit $status

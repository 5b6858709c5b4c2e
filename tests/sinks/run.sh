#!/usr/bin/env bash
# Runs the table of optional sinks with the programs in TENET_PROGRAMS. Each argument is a cluster: a trouble (hangs), one row (hangs:log), audit, or proxies. Needs root.
set -euo pipefail
here=$(dirname "$0")
LAB_ROOT=$(mktemp -d)
trap 'rmdir "$LAB_ROOT"' EXIT
export LAB_ROOT here

run_cluster() {
  local output
  if output=$("$here/../machines/isolate.sh" 280 "$here/story.py" "$1" 2>&1); then
    echo "passed: $1 ($SECONDS s)"
  else
    printf 'FAILED: %s\n%s\n' "$1" "$output"
    return 1
  fi
}
export -f run_cluster

(($# > 0)) || set -- hangs fails fills audit proxies
printf '%s\n' "$@" | xargs -P 3 -n 1 bash -c 'run_cluster "$0"'

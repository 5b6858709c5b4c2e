#!/usr/bin/env bash
# Runs stories on emulated machines, two at once. README.md lists them. Needs root, and a machine with x86-64.
#   usage: tests/platforms/run.sh STORY[:ARGUMENT]...
set -euo pipefail
(($# > 0)) || { echo "usage: tests/platforms/run.sh STORY[:ARGUMENT]..." >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export here scratch

# The namespaces take all processes with them, and have no route to the outside.
run_story() {
  local words output status=0
  IFS=: read -ra words <<<"$1"
  output=$(TMPDIR=$(mktemp -d -p "$scratch") timeout --foreground --signal=KILL 600 unshare --net --mount --pid --kill-child --mount-proc \
    sh -c 'ip link set lo up && exec python3 -Bu "$@"' sh "$here/${words[0]//-/_}.py" "${words[@]:1}" 2>&1) || status=$?
  ((status == 0)) || { printf 'FAILED: %s (%s s)\n%s\n' "$1" $SECONDS "$output"; return 1; }
  printf 'passed: %s (%s s)\n%s\n' "$1" $SECONDS "$output"
  [[ -z ${JOB_RESULTS:-} ]] || echo "$1: ${output##*$'\n'}" >>"$JOB_RESULTS/summary"
}
export -f run_story

printf '%s\n' "$@" | xargs -P 2 -n 1 bash -c 'run_story "$0"'

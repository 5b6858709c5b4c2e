#!/usr/bin/env bash
# Runs the stories of Tenet beside etcd 3.4 with the programs in TENET_PROGRAMS, all unless told. Each has a network of its own.
set -euo pipefail
stories=$(dirname "$0")/stories.py
export stories

run_story() {
  local output
  if output=$(timeout 240 unshare --map-root-user --net --pid --fork --mount-proc python3 -Bu "$stories" "$1" 2>&1); then
    echo "passed: $1 ($SECONDS s)"
  else
    printf 'FAILED: %s\n%s\n' "$1" "$output"
    return 1
  fi
}
export -f run_story

if (($# > 0)); then printf '%s\n' "$@"; else python3 -B "$stories"; fi | xargs -P 3 -n 1 bash -c 'run_story "$0"'

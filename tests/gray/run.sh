#!/usr/bin/env bash
# Runs the stories of gray failures with the programs in TENET_PROGRAMS, all unless told. They mostly wait, so four run at once. Needs root.
set -euo pipefail
stories=$(dirname "$0")/stories.py
LAB_ROOT=$(mktemp -d)
trap 'rmdir "$LAB_ROOT"' EXIT
export LAB_ROOT stories PYTHONPATH=${stories%/*}/../machines

run_story() {
  local output
  if output=$("$PYTHONPATH/isolate.sh" 240 "$stories" "$1" 2>&1); then
    echo "passed: $1 ($SECONDS s)"
  else
    printf 'FAILED: %s\n%s\n' "$1" "$output"
    return 1
  fi
}
export -f run_story

if (($# > 0)); then printf '%s\n' "$@"; else python3 -B "$stories"; fi | xargs -P 4 -n 1 bash -c 'run_story "$0"'

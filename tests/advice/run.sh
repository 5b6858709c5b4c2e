#!/usr/bin/env bash
# Fills members to a limit and follows their advice, with the programs in TENET_PROGRAMS. Needs root.
# Arguments are regular expressions for the start of a story's name; without one, all stories run. --list only names them.
set -euo pipefail
stories=$(dirname "$0")/stories.py
[[ ${1:-} != --list ]] || exec /usr/bin/python3 -B "$stories" list "${@:2}"
programs=$(realpath "${TENET_PROGRAMS:?name the directory of the native programs}")
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
export stories scratch PATH=$programs/tenet:$programs/tenetctl:$programs:$PATH
[[ $(command -v tenet) == "$programs"/* ]] || { echo "there is no tenet in $programs" >&2; exit 2; }

run_story() {
  local log=${TENET_CLUSTER_LOGS:-$scratch}/$1
  mkdir -p "$log" "$scratch/$1"
  if PYTHON=/usr/bin/python3 "${stories%/*}/../machines/isolate.sh" 900 "$stories" run "$1" "$scratch/$1" "$log" >"$log/story.log" 2>&1; then
    echo "passed: $1 ($SECONDS s)"
  else
    printf 'FAILED: %s\n%s\n' "$1" "$(<"$log/story.log")"
    return 1
  fi
}
export -f run_story

/usr/bin/python3 -B "$stories" list "$@" | xargs -r -P 3 -n 1 bash -c 'run_story "$0"'

#!/usr/bin/env bash
# usage: tests/chart/run.sh [STORY[-helm|-apply]...]
# Runs the stories of the chart side by side on a real Kubernetes node (tests/chart/README.md). Without names, it runs all.
set -euo pipefail
here=$(dirname "$(realpath "$0")")

if [[ ${1:-} != --on-node ]]; then
  TENET_PROGRAMS=$(realpath "${TENET_PROGRAMS:-$here/../../artifacts/publish}")
  export TENET_PROGRAMS
  results=$(realpath -m "${JOB_RESULTS:-$here/../../artifacts/test-results/chart}")
  work=$(mktemp -d)
  mkdir -p "$results" "$work/node"
  trap 'cp "$work"/node/log/*.log "$results" || true; rm -rf --one-file-system "$work"' EXIT
  "$here/images.sh" "$work"
  "$here/node.sh" "$work/node" "$here/run.sh" --on-node "$results" "$@"
  exit
fi

export RESULTS=$2
shift 2
# The longest come first. The two of a kind are apart, because they need the processor at the same moments.
(($# > 0)) || set -- loss-helm upgrade-helm update-helm size-helm volumes earlier-helm restore-helm loss-apply upgrade-apply update-apply size-apply restore-apply earlier-apply snapshot five azure salvage single authority dependency
: >"$RESULTS/summary"
for image in "$NODE"/../images/*.tar; do ctr --namespace k8s.io images import "$image" >/dev/null; done

# With more than three for each core, the members starve.
at_once=$((3 * $(nproc)))
printf '%s\n' "$@" | xargs --max-args 1 --max-procs "$at_once" timeout --foreground --verbose 15m "$here/story.sh"

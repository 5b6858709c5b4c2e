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
(($# > 0)) || set -- {upgrade,update,size,loss,restore}-{helm,apply} volumes five single snapshot dependency authority
: >"$RESULTS/summary"
for image in "$NODE"/../images/*.tar; do ctr --namespace k8s.io images import "$image" >/dev/null; done

stories=()
for name in "$@"; do
  "$here/story.sh" "$name" 3>&1 &>"$RESULTS/$name.log" </dev/null &
  stories+=($!)
  sleep 3
done
status=0
for story in "${stories[@]}"; do wait "$story" || status=1; done
exit $status

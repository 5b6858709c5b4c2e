#!/usr/bin/env bash
# Uses the three programs on Tenet's branches for macOS. Needs root.
#   usage: tests/mac/run.sh life|smoke
set -euo pipefail
cd "$(dirname "$0")/../.."
case ${1:-} in
  life) story=tests/mac/life.sh ;;
  smoke) story=eng/smoke.sh ;;
  *) echo 'usage: tests/mac/run.sh life|smoke' >&2; exit 2 ;;
esac
source tests/mac/branches.sh
programs_for_mac

# The story has its own ports, and its processes end with it.
TMPDIR=$work unshare --net --pid --fork --kill-child --mount-proc sh -ec 'ip link set lo up; "$@"' sh $story "$work/bin"

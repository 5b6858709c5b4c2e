#!/usr/bin/env bash
# Runs a story in Python as process 1 of new namespaces. They have no route to the outside, and take all processes, links and mounts with them.
#   usage: tests/machines/isolate.sh SECONDS STORY [arguments]
set -euo pipefail
PYTHONPATH=$(realpath "$(dirname "$0")")
export PYTHONPATH
exec timeout --foreground -s KILL "$1" unshare --net --mount --pid --kill-child --mount-proc "${PYTHON:-python3}" -Bu "${@:2}"

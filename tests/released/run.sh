#!/usr/bin/env bash
# usage: tests/released/run.sh [--as-released] [SCRIPT...]
# Runs released command lines with the programs in TENET_PROGRAMS (tests/released/README.md). Without names, it runs all.
# --as-released runs each script with the programs of its own release instead.
set -euo pipefail
here=$(dirname "$(realpath "$0")")
programs=$(realpath -m "${TENET_PROGRAMS:-$here/../../artifacts/publish}")
as_released='' status=0
[[ ${1:-} != --as-released ]] || { as_released=yes; shift; }
# The caller's variables may name a real cluster.
unset "${!ETCD@}"

[[ -n $as_released$* ]] || "$here/reference.py" "$programs" || status=1
(($# > 0)) || set -- "$here"/*/*.sh
for script in "$@"; do
  script=$(realpath -e "$script")
  [[ -z $as_released ]] || programs=$("$here/../../eng/get-released.sh" "$(basename "${script%/*}")")
  "$here/script.sh" "$programs" "$script" </dev/null || status=1
done
exit $status

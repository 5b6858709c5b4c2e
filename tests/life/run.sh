#!/usr/bin/env bash
# Runs lives of a cluster with the programs in TENET_PROGRAMS. Needs root. Each argument is a seed, a range such as 1-20, upgrade-files, upgrade-mixed or upgrade-back.
# LIFE_STEPS is the length of a life, and LIFE_AT_ONCE says how many run side by side. TENET_CLUSTER_LOGS keeps the logs of those that pass too.
set -euo pipefail
here=$(realpath "$(dirname "$0")")
TENET_PROGRAMS=$(realpath "${TENET_PROGRAMS:?name the directory of the native programs}")
lives=()
for argument in "${@:-1-20}"; do
  if [[ $argument =~ ^upgrade-(files|mixed)$ ]]; then
    # The last release that cannot revoke a certificate.
    LIFE_RELEASED=$("$here/../../eng/get-released.sh" 9f33e778)
    lives+=("$argument")
  elif [[ $argument == upgrade-back ]]; then
    LIFE_WITH_VERDICTS=${LIFE_WITH_VERDICTS:-$("$here/../../eng/get-released.sh" 5eb17f80)}
    lives+=("$argument")
  elif [[ $argument =~ ^[0-9]+(-[0-9]+)?$ ]] && ((${argument%-*} <= ${argument#*-})); then
    mapfile -t -O "${#lives[@]}" lives < <(seq "${argument%-*}" "${argument#*-}")
  else
    echo "$argument is unknown: give a seed, a range such as 1-20, upgrade-files, upgrade-mixed or upgrade-back" >&2
    exit 2
  fi
done
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
logs=$(realpath -m "${TENET_CLUSTER_LOGS:-$(mktemp -d)}")
export here scratch logs TENET_PROGRAMS LIFE_RELEASED LIFE_WITH_VERDICTS LIFE_STEPS=${LIFE_STEPS:-15}

run_life() {
  local log=$logs/life-$1 code=0
  export LAB_ROOT=$scratch/$1
  rm -rf "$log"
  mkdir -p "$log" "$LAB_ROOT"
  "$here/../machines/isolate.sh" $((600 + 60 * LIFE_STEPS)) "$here/life.py" "$1" "$log" >"$log/steps.log" 2>&1 || code=1
  rm -rf "$LAB_ROOT"
  sed -n 's/^[0-9:.]* *+ \([^:]*\).*/\1/p' "$log/steps.log" >>"$scratch/operations"
  if ((code == 0)); then
    echo "passed: $1 ($SECONDS s)"
  else
    printf 'FAILED: %s\n%s\nThe logs are in %s. To repeat it: LIFE_STEPS=%s tests/life/run.sh %s\n\n' "$1" "$(<"$log/steps.log")" "$log" "$LIFE_STEPS" "$1"
  fi
  return $code
}
export -f run_life

code=0
printf '%s\n' "${lives[@]}" | xargs -P "${LIFE_AT_ONCE:-5}" -n 1 bash -c 'run_life "$0"' || code=1
echo "How often each operation ran:"
sort "$scratch/operations" | uniq -c
[[ $code != 0 || -n ${TENET_CLUSTER_LOGS:-} ]] || rm -rf "$logs"
exit $code

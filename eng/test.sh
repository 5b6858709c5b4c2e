#!/usr/bin/env bash
# Runs tests that have been built in Release. Result files go to artifacts/test-results, where eng/test-report.sh reads them.
#   usage: eng/test.sh projects|programs FILTER [options of dotnet test]
#   projects   the tests of each project
#   programs   the tests of packages, interop, failures and field. The last three start the programs in TENET_PROGRAMS, if it is set
#   FILTER     a filter of dotnet test, such as Run!=Long
set -uo pipefail
cd "$(dirname "$0")/.." || exit 1
usage='usage: eng/test.sh projects|programs FILTER [options of dotnet test]'
stage=${1:?$usage}
filter=${2:?$usage}
options=("${@:3}")
results=artifacts/test-results
mkdir -p "$results"
# A test process ends before it pays to optimize each method that has run 30 times.
export DOTNET_TC_CallCountThreshold=0x1000

# run PROJECT NAME [FILTER]: one test process. Prints one line with its time, and its whole output if it fails.
run() {
  local project=$1 name=$2 log=$results/$2.log TIMEFORMAT='%0R s, %0U + %0S s of CPU' took status=0
  took=$({ time timeout 1800 dotnet test "artifacts/bin/$project/release/$project.dll" --filter "($filter)${3:+&$3}" \
    --results-directory "$results" --logger "trx;LogFileName=$name.trx" "${options[@]}" >"$log" 2>&1; } 2>&1) || status=$?
  if ((status != 0)); then
    cat "$log"
    echo "$name: dotnet test ended with $status" | tee -a "$results/failed"
  fi
  echo "$name: $took"
}

# Starts a run as soon as fewer than one for each core are under way.
start() {
  while (($(jobs -rp | wc -l) >= $(nproc))); do wait -n; done
  run "$@" &
}

# Projects that have tests for this filter, the longest first, so that the cores finish together.
projects() {
  local project
  for project in tests/Tenet.{Simulation,Console,Client,Rpc,Server,Wal,State,Transport,Fuzz}.Tests tests/*.Tests; do
    [[ $filter != Run=Long* ]] || grep -rqF 'Trait("Run", "Long")' "$project" --include='*.cs' || continue
    echo "${project#tests/}"
  done | awk '!seen[$0]++' | grep -v -x -e Tenet.Interop.Tests -e Tenet.Failures.Tests
}

packing=Tenet.Samples.Tests.Packages.
field=Tenet.Interop.Tests.Field.
chart=Tenet.Interop.Tests.Shipped.Helm.
case $stage in
  projects)
    for project in $(projects); do
      start "$project" "$project" "FullyQualifiedName!~$packing"
    done
    wait ;;
  programs)
    run Tenet.Samples.Tests packages "FullyQualifiedName~$packing" &
    # Packing rewrites the programs that were built beside the tests, but not the native ones.
    [[ -n ${TENET_PROGRAMS:-} ]] || wait
    run Tenet.Interop.Tests interop "FullyQualifiedName!~$field&FullyQualifiedName!~$chart"
    wait
    run Tenet.Failures.Tests failures
    # These bring their own load.
    run Tenet.Interop.Tests chart "FullyQualifiedName~$chart"
    run Tenet.Interop.Tests field "FullyQualifiedName~$field" ;;
  *)
    echo "$usage" >&2
    exit 2 ;;
esac
[[ ! -e $results/failed ]]

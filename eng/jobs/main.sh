#!/usr/bin/env bash
# The verbs of ./dev that work from the table of jobs, tests/jobs.sh. docs/testing.md describes them.
#   usage: eng/jobs/main.sh gate|test|long|quick|stress|installs|tools|jobs [arguments]
# shellcheck disable=SC2034
set -euo pipefail
cd "$(dirname "$0")/../.."
source eng/jobs/table.sh
source eng/jobs/inputs.sh
source eng/jobs/build.sh
source eng/jobs/run.sh
source eng/jobs/report.sh
source eng/jobs/long.sh
source eng/jobs/quick.sh

# The compiler, MSBuild and the tests end before .NET's profile-guided optimization pays.
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1 DOTNET_TieredPGO=0
# Tests run in directories of their own.
[[ -z ${TENET_PROGRAMS:-} ]] || TENET_PROGRAMS=$(realpath -m "$TENET_PROGRAMS")
[[ -z ${TENET_ARM_PROGRAMS:-} ]] || TENET_ARM_PROGRAMS=$(realpath -m "$TENET_ARM_PROGRAMS")
configuration=Release allowed_skips=.ci/allowed-skips only='' after_job=true

# Only this installs anything, and only the gate and `./dev tools` call it.
verb_tools() {
  local name status=0
  (($# > 0)) || set -- "${all_tools[@]}"
  for name in "$@"; do has "$name" "${all_tools[@]}" || refuse "there is no tool '$name'. There are: ${all_tools[*]}"; done
  for name in "$@"; do
    timeout --foreground 1200 "eng/get-$name.sh" >/dev/null || { echo "dev: eng/get-$name.sh did not get everything" >&2; status=1; }
  done
  return $status
}

verb_gate() {
  local jobs tools name
  mapfile -t jobs < <(jobs_with tier gate)
  mapfile -t tools < <(values_of needs "${jobs[@]}" | grep -vx -e native -e solution)
  # Most variables make tests check less, or check something else. These only say where things are.
  for name in "${!TENET_@}"; do
    has "${name#TENET_}" ETCD_DIR RAFT_TESTDATA OTHER_CLIENTS DEBIAN_MIRROR CLUSTER_LOGS || unset "$name"
  done
  # Short processes spend much of their time in the JIT compiler, where W^X costs system calls for each method. The long jobs run with it.
  export DOTNET_EnableWriteXorExecute=0
  sdk=$(dotnet --version)
  begin_run
  # The gate relies on nothing that an earlier run has remembered.
  rm -rf artifacts/test-programs
  # Downloads run beside the build. If one fails, its tests skip, and that fails their jobs.
  verb_tools "${tools[@]}" 9>&- &
  build_for "${jobs[@]}"
  wait
  run_jobs "${jobs[@]}"
  report "${jobs[@]}"
}

# The gate's tests with what this machine has: no analyzers, no lint and no native programs.
verb_test() {
  local job jobs=() slow=()
  [[ $# -le 1 && ${1:-} != -* ]] || refuse "usage: ./dev test [filter]"
  configuration=Quick allowed_skips='' only=${1:-}
  for job in $(jobs_with tier gate); do
    [[ -z ${field[$job.command]} ]] || continue
    if [[ ${field[$job.jit]} == slow && -z $only${TENET_PROGRAMS:-} ]]; then slow+=("$job"); else jobs+=("$job"); fi
  done
  begin_run
  build_projects "${jobs[@]}"
  run_jobs "${jobs[@]}"
  for job in "${slow[@]}"; do echo "skipped the job $job: it is slow without the native programs. Run ./dev quick $job, or ./dev ci"; done
  report "${jobs[@]}"
}

# The jobs of both tiers that install something, with the release that ./dev has named in TENET_RELEASE.
verb_installs() {
  local jobs
  mapfile -t jobs < <(jobs_with area shipped)
  begin_run
  build_projects "${jobs[@]}"
  run_jobs "${jobs[@]}"
  report "${jobs[@]}"
}

verb_jobs() { print_table; }

"verb_$1" "${@:2}"

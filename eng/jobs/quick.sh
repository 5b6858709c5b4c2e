# shellcheck shell=bash disable=SC2154
# ./dev quick and ./dev stress: one project, built without analyzers, with the output of dotnet test.

# folder_of NAME: the folder of a project's tests, or its own where it has none.
folder_of() {
  local name=${1%/} folder
  name=${name##*/}
  name=${name%.csproj}
  case ${name,,} in
    tenet) name=App ;;
    tenetctl) name=Ctl ;;
    tenetutl | *offline) name=Utl ;;
    tenet.*) name=${name:6} ;;
  esac
  for folder in "tests/Tenet.$name.Tests" "tests/Tenet.$name" "src/Tenet.$name" "bench/Tenet.$name"; do
    find "${folder%/*}" -maxdepth 1 -type d -iname "${folder#*/}"
  done | sed -n 1p
}

# choose_job NAME: sets $folder and $filter, if a job of tests has this name.
choose_job() {
  has "$1" "${all_jobs[@]}" && [[ -z ${field[$1.command]} ]] || return 1
  folder=tests/Tenet.${field[$1.project]}.Tests
  filter=$(filter_of "$1")
}

# The configuration Quick has outputs of its own: a build with analyzers must not take these for its own and skip them.
build_quickly() {
  local restored=artifacts/obj/${1##*/}/quick.restored
  if [[ ! -f $restored || -n $(find . -path ./artifacts -prune -o \( -name '*.csproj' -o -name '*.props' \) -newer "$restored" -print) ]]; then
    dotnet restore "$1" -v q
    touch "$restored"
  fi
  compile dotnet build "$1" -c Quick --no-restore -v q -clp:NoSummary
}

# test_quickly FOLDER FILTER: fails unless a test has passed.
test_quickly() {
  local found=artifacts/quick-results/$$ status=0 tests
  mkdir -p $found
  dotnet test "artifacts/bin/${1##*/}/quick/${1##*/}.dll" --filter "$2" --results-directory $found --logger trx | sed -u '/^Results File: /d' || status=$?
  tests=$(list_tests $found)
  rm -r $found
  awk -F '\t' '$1 == "NotExecuted" && !seen[$4]++ { print "skipped: " $4 }' <<<"$tests"
  ((status == 0)) || return 1
  grep -q ^Passed <<<"$tests" || { echo "dev: no test ran. Check its name; ./dev quick runs long tests only with --long" >&2; return 1; }
}

verb_quick() {
  local argument words=() tier=gate folder='' filter
  for argument in "$@"; do
    case $argument in
      --long) tier=long ;;
      -*) refuse "there is no option $argument. usage: ./dev quick PROJECT|JOB [filter] [--long]" ;;
      *) words+=("$argument") ;;
    esac
  done
  ((${#words[@]} == 1 || ${#words[@]} == 2)) || refuse "usage: ./dev quick PROJECT|JOB [filter] [--long]"
  # The jobs of one project and tier together have exactly the tests of this filter.
  filter=$(tier_filter $tier)
  folder=$(folder_of "${words[0]}")
  [[ -n $folder ]] || choose_job "${words[0]}" ||
    refuse "'${words[0]}' is neither a job of tests/jobs.sh nor a project: $(values_of project "${all_jobs[@]}" | sort | xargs)"
  build_quickly "$folder"
  [[ $folder != *.Tests ]] || test_quickly "$folder" "$filter${words[1]:+&FullyQualifiedName~${words[1]}}"
}

# choose_test NAME: sets $folder and $filter. NAME is a part of a test's full name, and may begin with its project: Server.Tests.LeaseTests.
choose_test() {
  local folders=(tests/*.Tests) last=${1%.}
  if [[ $1 =~ ^(Tenet\.)?(.+)\.Tests\. && -d tests/Tenet.${BASH_REMATCH[2]}.Tests ]]; then folders=("tests/Tenet.${BASH_REMATCH[2]}.Tests"); fi
  folder=$(grep -rlE --include='*.cs' "(class \w*${last##*.}|public (async )?(void|Task) \w*${last##*.}\w*\()" "${folders[@]}" | cut -d/ -f1,2 | sort -u | xargs) || true
  [[ -n $folder ]] || refuse "no job, test or class of tests is named '$1'"
  [[ $folder != *' '* ]] || refuse "'$1' is in several projects: $folder. Give the test's full name"
  filter=FullyQualifiedName~$1
}

verb_stress() {
  local rounds=${2:-20} round folder filter output
  [[ $# -le 2 && ${1:--} != -* && $rounds =~ ^[1-9][0-9]*$ ]] || refuse "usage: ./dev stress TEST|JOB [rounds]"
  choose_job "$1" || choose_test "$1"
  build_quickly "$folder"
  # Each loop ends by itself when this script has ended, however that happens.
  for _ in $(seq "$(nproc)"); do
    while kill -0 $$; do :; done &>/dev/null &
  done
  for ((round = 1; round <= rounds; round++)); do
    output=$(test_quickly "$folder" "$filter" 2>&1) || { printf '%s\nRound %d of %d failed.\n' "$output" $round "$rounds"; exit 1; }
    echo "round $round: ${output##*$'\n'}"
  done
  echo "$rounds rounds passed beside $(nproc) busy processes."
}

# shellcheck shell=bash disable=SC2154,SC2034
# ./dev long. A pass is a file named by the job and the hash of its inputs. It lies outside the checkout, so it counts for every clone.
passes=$HOME/.cache/tenet-passes
declare -A key

pass_file() { echo "$passes/$1.${key[$1]}"; }

# remember JOB: a failure withdraws an earlier pass. If an input changed during the run, nobody knows which version was tested.
remember() {
  local file
  file=$(pass_file "$1")
  if [[ ! -e $results/$1/passed ]]; then
    rm -f "$file"
  elif [[ $(key_of "$1") == "${key[$1]}" ]] && input_files present_files "$1" | none_edited; then
    sum_of "$1" >"$file"
  else
    echo "dev: the inputs of $1 changed during the run, so it is still owed" >&2
  fi
}

# long_jobs [AREA or JOB]...
long_jobs() {
  local job name jobs areas
  mapfile -t jobs < <(jobs_with tier long)
  areas=$(values_of area "${jobs[@]}" | xargs)
  for name in "$@"; do
    has "$name" "$areas" "${jobs[@]}" ||
      refuse "'$name' is neither an area ($areas) nor a job of ./dev long --status. For one test: ./dev quick PROJECT $name --long"
  done
  for job in "${jobs[@]}"; do
    if (($# == 0)) || has "$job" "$@" || has "${field[$job.area]}" "$@"; then echo "$job"; fi
  done
}

# print_status JOBS...: fails if one is owed.
print_status() {
  local job state count=0 seconds=0
  for job in "$@"; do
    if [[ -s $(pass_file "$job") ]]; then
      state=$(cat "$(pass_file "$job")")
    else
      state=owed count=$((count + 1)) seconds=$((seconds + ${field[$job.budget]}))
      [[ ! -e $results/$job/failed ]] || state+=', and failed last time'
    fi
    printf '%-10s %-20s %s\n' "${field[$job.area]}" "$job" "$state"
  done
  echo "$count of $# jobs are owed. Their budgets add up to $(((seconds + 59) / 60)) min."
  ((count == 0))
}

# run_owed JOBS...
run_owed() {
  local job owed=() missing
  for job in "$@"; do [[ -z $fresh && -s $(pass_file "$job") ]] || owed+=("$job"); done
  echo "$(($# - ${#owed[@]})) of $# jobs have passed with these inputs, and are not run again."
  ((${#owed[@]} > 0)) || return 0
  missing=$(missing_tools "${owed[@]}" | xargs)
  [[ -z $missing ]] || refuse "these jobs need programs that are missing. Run: ./dev tools $missing"
  mkdir -p "$passes"
  find "$passes" -type f -mtime +30 -delete
  # Forgotten now, so that a plain run resumes an interrupted --fresh.
  for job in "${owed[@]}"; do rm -f "$(pass_file "$job")"; done
  after_job=remember
  build_for "${owed[@]}"
  run_jobs "${owed[@]}"
  report "${owed[@]}"
}

verb_long() {
  local argument job names=() jobs chosen base='' fresh='' action=run_owed
  git rev-parse --git-dir &>/dev/null || refuse "./dev long finds the inputs of its jobs with git. Run it in a clone"
  for argument in "$@"; do
    case $argument in
      --status) action=print_status ;;
      --fresh) fresh=yes ;;
      --changed) base=$(git merge-base HEAD '@{upstream}' 2>/dev/null) || refuse "this branch has no upstream to compare with. Name a commit: --changed=COMMIT" ;;
      --changed=*) base=$(git rev-parse --quiet --verify "${argument#*=}^{commit}") || refuse "'${argument#*=}' is no commit" ;;
      -*) refuse "there is no option $argument. usage: ./dev long [AREA or JOB]... [--changed[=COMMIT]] [--status] [--fresh]" ;;
      *) names+=("$argument") ;;
    esac
  done
  [[ -z $fresh || $action == run_owed ]] || refuse "--status runs nothing, so it cannot be combined with --fresh"
  chosen=$(long_jobs "${names[@]}")
  mapfile -t jobs <<<"$chosen"
  [[ -z $base ]] || mapfile -t jobs < <(changed_jobs "${jobs[@]}")
  ((${#jobs[@]} > 0)) || { echo "The changes since ${base:0:8} ask for none of these jobs. The nightly workflow runs them all."; return; }
  [[ $action == print_status ]] || begin_run
  sdk=$(dotnet --version)
  for job in "${jobs[@]}"; do key[$job]=$(key_of "$job"); done
  $action "${jobs[@]}"
}

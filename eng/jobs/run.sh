# shellcheck shell=bash disable=SC2154
# Runs jobs that have been built, each once. The caller sets:
#   configuration   Release or Quick
#   allowed_skips   a file of reasons. With it, a job fails on any other skip, and if none of its tests passed
#   only            a part of a test's name, to run fewer tests
#   after_job       a command that gets the name of each job when it has ended
results=artifacts/test-results
# A job that takes this many seconds more than three times its budget hangs.
grace=${TENET_JOB_GRACE:-240}

run_lock=artifacts/jobs.lock
# A command behind this keeps the lock until it ends, even if the run is killed. What it leaves running, such as the compiler's server, does not.
# shellcheck disable=SC2016
holding_lock=(bash -c 'trap : TERM; "$@" 9>&-; exit $?' dev)

# Two runs in one checkout would share their outputs. The time of the lock's file is the start of the run.
begin_run() {
  mkdir -p $results
  exec 9>>$run_lock
  flock -n 9 || { echo "dev: waiting for another run of tests in this checkout" >&2; flock 9; }
  touch $run_lock
}

print_heading() { printf '%-20s %7s %7s %7s\n' job time budget CPU; }

# print_row NAME SECONDS BUDGET CPU OUTCOME
print_row() {
  local late=''
  (($2 <= $3)) || late=' (over budget)'
  printf '%-20s %5d s %5d s %5d s  %s%s\n' "$@" "$late"
}

# start_command JOB: `timeout` gives it a process group, so that the members which it started can be ended with it.
start_command() {
  local job=$1 project=Tenet.${field[$1.project]}.Tests command variables
  read -ra command <<<"${field[$job.command]}"
  ((${#command[@]} > 0)) || command=(dotnet test "artifacts/bin/$project/${configuration,}/$project.dll"
    --filter "$(filter_of "$job")${only:+&FullyQualifiedName~$only}" --results-directory "$results/$job" --logger trx)
  # A test process ends before it pays to optimize each method that has run 30 times.
  variables=(DOTNET_TC_CallCountThreshold=0x1000 "JOB_RESULTS=$PWD/$results/$job")
  ! has native "${field[$job.needs]}" || variables+=("TENET_PROGRAMS=${native_programs:-${TENET_PROGRAMS:-}}")
  ! has native-arm "${field[$job.needs]}" || variables+=("TENET_ARM_PROGRAMS=${arm_programs:-${TENET_ARM_PROGRAMS:-}}")
  env "${variables[@]}" timeout --kill-after=10 $((3 * ${field[$job.budget]} + grace)) "${holding_lock[@]}" "${command[@]}" &>"$results/$job/log" </dev/null &
}

# judge JOB STATUS: prints what failed, and last the job's sum. A command without result files counts as one test.
judge() {
  local folder=$results/$1 fault=''
  case $2 in
    0) ;;
    124) fault="it did not end within three times its budget and $grace s" ;;
    *) fault="it ended with exit code $2" ;;
  esac
  if [[ -n ${field[$1.command]} && -z $fault$(find "$folder" -name '*.trx') ]]; then
    echo '1 passed, 0 failed, 0 skipped'
  else
    list_tests "$folder" | judge_tests "$allowed_skips" "$fault"
  fi
}

# run_job JOB: in a subshell of its own. Leaves a file `passed` or `failed` with its verdict, unless it is interrupted.
run_job() {
  local job=$1 folder=$results/$1 start=$SECONDS status=0 outcome=passed cpu group
  mkdir "$folder"
  start_command "$job"
  group=$!
  trap 'kill -KILL -- $group -$group 2>/dev/null; exit 130' HUP TERM
  wait $group || status=$?
  kill -KILL -- -$group 2>/dev/null || true
  times >"$folder/times"
  cpu=$(awk -F '[ms ]+' 'END { printf "%d", 60 * ($1 + $3) + $2 + $4 }' "$folder/times")
  judge "$job" $status >"$folder/verdict" || outcome=failed
  mv "$folder/verdict" "$folder/$outcome"
  $after_job "$job"
  [[ $outcome == passed ]] || { tail -n 200 "$folder/log"; sed '$d' "$folder/failed"; }
  # A job may leave figures for people in $JOB_RESULTS/summary.
  [[ ! -e $folder/summary ]] || cat "$folder/summary"
  print_row "$job" $((SECONDS - start)) "${field[$job.budget]}" "$cpu" "$(tail -1 "$folder/$outcome")"
}

# The jobs that failed last time come first. Then the longest, so that the cores finish together, and last those that run alone.
in_order() {
  local job turn
  for job in "$@"; do
    turn=2
    [[ -z ${field[$job.alone]} ]] || turn=3
    [[ ! -e $results/$job/failed ]] || turn=1
    echo "$turn ${field[$job.budget]} $job"
  done | sort -s -k1,1n -k2,2nr | cut -d' ' -f3
}

wait_until_fewer_than() { while (($(jobs -rp | wc -l) >= $1)); do wait -n || true; done; }

# run_jobs JOBS...: one more at a time than there are cores, because many tests wait for timeouts.
run_jobs() {
  local job slots
  trap 'kill $(jobs -rp) 2>/dev/null || true; wait; echo "dev: interrupted" >&2; exit 130' HUP INT TERM
  for job in $(in_order "$@"); do
    slots=$(($(nproc) + 1))
    [[ -z ${field[$job.alone]} ]] || slots=1
    wait_until_fewer_than "$slots"
    rm -rf "${results:?}/$job"
    run_job "$job" &
    wait_until_fewer_than "$slots"
  done
  wait
}

# shellcheck shell=bash
# Reads tests/jobs.sh, which describes its own fields, and answers questions about it.
all_jobs=()
all_tools=()
declare -A field tool_files area_paths

refuse() { echo "dev: $*" >&2; exit 2; }

# has WORD WORDS...
has() { [[ " ${*:2} " == *" $1 "* ]]; }

tool() {
  all_tools+=("$1")
  tool_files[$1]=$(printf '%s\n' "${@:2}")
}

area() {
  current_area=$1
  area_paths[$1]=${*:2}
}

gate() { add_job gate "$@"; }
long() { add_job long "$@"; }

add_job() {
  local job=$2 name setting need names=(project tests command needs reads alone jit)
  ! has "$job" "${all_jobs[@]}" || refuse "tests/jobs.sh has two jobs named $job"
  [[ $3 =~ ^[1-9][0-9]*s$ ]] || refuse "tests/jobs.sh: $job needs a budget after its name, such as 30s"
  all_jobs+=("$job")
  field[$job.tier]=$1 field[$job.budget]=${3%s} field[$job.area]=$current_area
  for name in "${names[@]}"; do field[$job.$name]=''; done
  for setting in "${@:4}"; do
    has "${setting%%=*}" "${names[@]}" || refuse "tests/jobs.sh: $job has the unknown field '$setting'. There are: ${names[*]}"
    field[$job.${setting%%=*}]=${setting#*=}
  done
  for need in ${field[$job.needs]}; do
    has "$need" native native-arm solution "${all_tools[@]}" || refuse "tests/jobs.sh: $job needs '$need'. There are: native native-arm solution ${all_tools[*]}"
  done
}

# jobs_with FIELD VALUE
jobs_with() {
  local job
  for job in "${all_jobs[@]}"; do
    [[ ${field[$job.$1]} != "$2" ]] || echo "$job"
  done
}

# values_of FIELD JOBS...: each word once.
values_of() {
  local job
  for job in "${@:2}"; do echo "${field[$job.$1]}"; done | tr -s ' ' '\n' | awk 'NF && !seen[$0]++'
}

tier_filter() { if [[ $1 == long ]]; then echo 'Run=Long'; else echo 'Run!=Long'; fi; }

# filter_of JOB: its filter for dotnet test.
filter_of() {
  local job=$1 other part named='' others=''
  for part in ${field[$job.tests]}; do named+="|FullyQualifiedName~$part"; done
  if [[ -n $named ]]; then
    echo "$(tier_filter "${field[$job.tier]}")&(${named#|})"
    return
  fi
  for other in $(jobs_with project "${field[$job.project]}"); do
    [[ ${field[$other.tier]} == "${field[$job.tier]}" ]] || continue
    for part in ${field[$other.tests]}; do others+="&FullyQualifiedName!~$part"; done
  done
  echo "$(tier_filter "${field[$job.tier]}")$others"
}

# is_needed NEED JOBS...
is_needed() { values_of needs "${@:2}" | grep -x "$1" >/dev/null; }

# needs_programs JOBS...: native ones, for any processor.
needs_programs() { is_needed native "$@" || is_needed native-arm "$@"; }

# files_of TOOL: nothing for a prerequisite that is built.
files_of() { [[ -z ${tool_files[$1]:-} ]] || echo "${tool_files[$1]}"; }

# missing_tools JOBS...
missing_tools() {
  local need file
  for need in $(values_of needs "$@"); do
    while read -r file; do [[ -e $file ]] || echo "$need"; done < <(files_of "$need")
  done | uniq
}

# One line for each job, with tabs: name, tier, area, budget, whether it runs alone, project, filter, its area's paths, what it reads.
print_table() {
  local job project filter
  for job in "${all_jobs[@]}"; do
    project=- filter=-
    [[ -n ${field[$job.command]} ]] || project=${field[$job.project]} filter=$(filter_of "$job")
    printf '%s\t' "$job" "${field[$job.tier]}" "${field[$job.area]}" "${field[$job.budget]}" "${field[$job.alone]:--}" "$project" "$filter" "${area_paths[${field[$job.area]}]}"
    values_of reads "$job" | paste -sd ' '
  done
}

# shellcheck source=tests/jobs.sh
source tests/jobs.sh

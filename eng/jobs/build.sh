# shellcheck shell=bash disable=SC2154
# Builds what jobs need, in $configuration. All of it ends before the first test starts, so no deadline of a test runs beside these compilers.

# compile COMMAND: the compilers collect garbage on all cores, and those threads spin for each other on a busy machine.
# This lets them allocate 256 MiB between two collections.
compile() { DOTNET_GCgen0size=0x10000000 DOTNET_gcConcurrent=0 "${holding_lock[@]}" "$@"; }

# The compiler's server is no child of this shell, so a build is charged with the CPU time of the whole machine.
machine_cpu() { awk '/^cpu / { printf "%d\n", ($2 + $3 + $4 + $7 + $8) / 100 }' /proc/stat; }

# build_step NAME BUDGET COMMAND
build_step() {
  local start=$SECONDS cpu outcome=built
  cpu=$(machine_cpu)
  compile "${@:3}" || outcome=FAILED
  print_row "$1" $((SECONDS - start)) "$2" $(($(machine_cpu) - cpu)) $outcome
  [[ $outcome == built ]] || { echo '0 passed, 1 failed, 0 skipped'; exit 1; }
}

# build_projects JOBS...
build_projects() {
  local solution=Tenet.slnx projects
  print_heading
  if ! is_needed solution "$@"; then
    projects=$(projects_of "$@" | tr ' ' '\n' | sort -u | sed -E 's|.*/(.*)|"&/\1.csproj"|' | paste -sd,)
    [[ -n $projects ]] || return 0
    solution=artifacts/jobs.slnf
    echo "{\"solution\": {\"path\": \"../Tenet.slnx\", \"projects\": [$projects]}}" >$solution
  fi
  build_step build "$build_budget" dotnet build $solution -c "$configuration" -v q -clp:NoSummary
}

# publish_once STEP FOLDER [PLATFORM]: compiles the programs from the assemblies that were just built.
# Each commit changes their version. They are compiled again only if their sources have changed too.
publish_once() {
  [[ ! -e $2/$native_key ]] || return 0
  rm -rf "$2"
  # The native compiler has fewer page faults if malloc keeps its memory, in huge pages.
  local malloc=glibc.malloc.hugetlb=1:glibc.malloc.trim_threshold=0x40000000:glibc.malloc.top_pad=0x4000000
  build_step "$1" "$native_budget" env GLIBC_TUNABLES=$malloc \
    NativeLineNumbers=false BuildProjectReferences=false RunAnalyzers=false IlcUseServerGc=false eng/publish.sh "${@:2}"
  if [[ $native_key == "$(key_of_programs)" ]] && program_files present_files | none_edited; then touch "$2/$native_key"; fi
}

# build_native JOBS...: sets $native_programs and $arm_programs, unless TENET_PROGRAMS and TENET_ARM_PROGRAMS name some.
build_native() {
  if [[ -z ${TENET_PROGRAMS:-} ]] && is_needed native "$@"; then
    native_programs=$PWD/artifacts/test-programs
    publish_once native "$native_programs"
  fi
  if [[ -z ${TENET_ARM_PROGRAMS:-} ]] && is_needed native-arm "$@"; then
    arm_programs=$PWD/artifacts/test-programs-arm64
    publish_once native-arm "$arm_programs" linux-arm64
  fi
}

key_of_programs() { { echo "$sdk" && program_files present_files | hash_files; } | digest; }

# build_for JOBS...
build_for() {
  # Taken before the build and compared after it, because a file may be edited meanwhile.
  local native_key
  native_key=$(key_of_programs)
  build_projects "$@"
  build_native "$@"
}

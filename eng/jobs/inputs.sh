# shellcheck shell=bash disable=SC2154
# What a job depends on, and the hash of that. Assemblies and native programs count by their sources, so no answer needs a build.
build_settings=(global.json '*Directory.*.props' '*Directory.*.targets' 'eng/*.props' 'eng/*.targets' 'eng/*.cs' 'eng/*.mjs' 'eng/*.txt' eng/icon.png src/Polyfills)
programs=(apps/tenet apps/tenetctl apps/tenetutl)

# sources_of FOLDERS...: these projects, all that they refer to, and the files that they link from elsewhere.
sources_of() {
  find . -path ./artifacts -prune -o -name '*.csproj' -printf '%P\0' | xargs -0 awk -v wanted="$*" '
    function visit(path,    list, i) {
      if (seen[path]++) return
      print path
      split(refers[path], list, " ")
      for (i in list) visit(list[i])
    }
    /<(ProjectReference|Compile|None|EmbeddedResource) / && match($0, /Include="\.\.\/[^"]*/) {
      split(substr($0, RSTART + 9, RLENGTH - 9), targets, ";")
      folder = FILENAME
      sub(/\/[^\/]*$/, "", folder)
      for (i in targets) {
        path = folder "/" targets[i]
        while (sub(/[^\/.][^\/]*\/\.\.\//, "", path)) {}
        sub(/\/[^\/]*\.csproj$/, "", path)
        refers[folder] = refers[folder] " " path
      }
    }
    END { split(wanted, roots, " "); for (root in roots) visit(roots[root]) }' | sort
}

# projects_of JOBS...: the folders that must be built for them. tests/Directory.Build.props gives each test project the second one.
projects_of() {
  local project
  for project in $(values_of project "$@"); do echo "tests/Tenet.$project.Tests" tests/Tenet.TestSupport; done
  ! needs_programs "$@" || echo "${programs[@]}"
}

# The two ways to list files below paths: those that exist, and those that differ from the commit $base. New files count in both.
present_files() { git ls-files -z --cached --others --exclude-standard -- "$@"; }
changed_files() { git diff -z --name-only --no-renames "$base" -- "$@" && git ls-files -z --others --exclude-standard -- "$@"; }

# source_files LISTER FOLDERS...: pages in a project's folder are not its sources.
source_files() {
  local sources
  mapfile -t sources < <(sources_of "${@:2}")
  "$1" "${sources[@]}" "${build_settings[@]}" ':!*.md'
}

# program_files LISTER: what the native programs are made from.
program_files() { source_files "$1" "${programs[@]}" apps/native.proj eng/publish.sh eng/cross-compiler.sh eng/get-sysroot.sh; }

# input_files LISTER JOB
input_files() {
  local reads
  source_files "$1" "$(projects_of "$2" | xargs)"
  ! needs_programs "$2" || program_files "$1"
  mapfile -t reads < <(values_of reads "$2")
  ((${#reads[@]} == 0)) || "$1" "${reads[@]}"
}

# A file that was deleted, and that git still lists, leaves the hash as it will be after the commit.
hash_files() {
  local files
  mapfile -d '' files < <(LC_ALL=C sort -zu)
  sha256sum "${files[@]}" 2>/dev/null || true
  find "${files[@]}" -maxdepth 0 -perm -u+x 2>/dev/null || true
}

# Reads a list of files, and fails if one was written since the run began. An edit that was undone leaves the hash as it was, but may have been built.
none_edited() {
  local files
  mapfile -d '' files
  [[ -z $(find "${files[@]}" -maxdepth 0 -cnewer "$run_lock" 2>/dev/null) ]]
}

digest() { sha256sum | cut -c1-32; }

# Outside programs are large, and nobody edits them. Their sizes and times stand for their content.
describe_outside() {
  local path
  while read -r path; do
    [[ ! -e $path ]] || find -L "$path" -type f -printf '%p %s %T@\n'
  done | LC_ALL=C sort
}

# key_of JOB: $sdk is the version of the SDK.
key_of() {
  local job=$1 need
  {
    echo "$sdk ${field[$job.project]} ${field[$job.needs]} ${field[$job.command]:-$(filter_of "$job")}"
    env | sed -n '/^TENET_/p' | LC_ALL=C sort
    cat .ci/allowed-skips
    input_files present_files "$job" | hash_files
    for need in ${field[$job.needs]}; do files_of "$need"; done | describe_outside
    printf '%s\n' "${TENET_PROGRAMS:-}" "${TENET_ARM_PROGRAMS:-}" "${TENET_RELEASE:-}" | describe_outside
  } | digest
}

# changed_in AREAS...: the changed files below their paths.
changed_in() {
  local area paths
  for area in "$@"; do
    read -ra paths <<<"${area_paths[$area]}"
    ((${#paths[@]} == 0)) || changed_files "${paths[@]}"
  done | sort -zu
}

# changed_jobs JOBS...: those with an input that differs from the commit $base, and lies in their own area.
# A file in no area, such as a build setting, counts for every job that reads it.
changed_jobs() {
  local job common
  mapfile -d '' common < <(comm -z -23 <(changed_files . | sort -zu) <(changed_in "${!area_paths[@]}"))
  for job in "$@"; do
    [[ -z $(comm -z -12 <(input_files changed_files "$job" | sort -zu) <({ changed_in "${field[$job.area]}" && printf '%s\0' "${common[@]}"; } | sort -zu) | tr -d '\0') ]] ||
      echo "$job"
  done
}

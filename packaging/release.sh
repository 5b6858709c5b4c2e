#!/usr/bin/env bash
# Makes everything that is released. packaging/README.md lists the files, and the programs that this needs.
#   usage: packaging/release.sh [-o DIR] [--programs DIR] [--no-nuget] [RID ...]
#   -o DIR           where the release goes (default: artifacts/release). An earlier release there is replaced
#   --programs DIR   take the native programs for this machine from ./dev publish, instead of compiling them
#   --no-nuget       leave out the NuGet packages
#   RID              linux-x64, linux-arm64, win-x64 or osx-arm64 (default: all)
set -euo pipefail
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# The build fails if the console lacks its editor and charts.
export TenetRequireBundles=true
# Packages must be readable by everybody.
umask 022

fail() { echo "release: $*" >&2; exit 2; }

root=$(realpath "$(dirname "$0")/..")
out=$root/artifacts/release
prebuilt=
nuget=yes
platforms=()
while (($# > 0)); do
  case $1 in
    -o) out=$(realpath -m "${2:?release: -o needs a directory}") && shift 2 ;;
    --programs) prebuilt=$(realpath "${2:?release: --programs needs a directory}") && shift 2 ;;
    --no-nuget) nuget='' && shift ;;
    -h | --help) sed -n '2,7s/^# \{0,1\}//p' "$0" && exit 0 ;;
    linux-x64 | linux-arm64 | win-x64 | osx-arm64) platforms+=("$1") && shift ;;
    *) fail "'$1' is neither an option nor a platform; see --help" ;;
  esac
done
((${#platforms[@]} > 0)) || platforms=(linux-x64 linux-arm64 win-x64 osx-arm64)
cd "$root"
programs=(tenet tenetctl tenetutl)
source eng/cross-compiler.sh
build=(-c Release -v q -clp:NoSummary)

# A missing program is reported now, not after the compilers have run.
check_tools() {
  local tool platform
  for tool in dotnet node npm dpkg-deb rpmbuild; do
    command -v "$tool" >/dev/null || fail "this needs $tool (packaging/README.md)"
  done
  for platform in "${platforms[@]}"; do choose_compiler "$platform"; done
  helm=$(command -v helm || echo "$(eng/get-release-tools.sh)/helm")
  [[ -x $helm ]] || fail "this needs helm, or micromamba to get it"
}

# make_programs PLATFORM: into $out/PLATFORM, and their symbols into $out/PLATFORM-symbols.
make_programs() {
  local platform=$1 from=$prebuilt program extension=
  [[ $platform != win-* ]] || extension=.exe
  if [[ -z $from || $platform != "$own_platform" ]]; then
    from=$root/artifacts/release-programs/$platform
    rm -rf "$from"
    choose_compiler "$platform"
    [[ $platform != linux-* ]] || eng/get-sysroot.sh "$platform" || echo "release: the programs for $platform will need the glibc of this machine instead of 2.28" >&2
    dotnet publish apps/native.proj "${build[@]}" "${compiler[@]}" -m:3 -r "$platform" -p:ProgramsDir="$from"
  fi
  mkdir "$out/$platform"
  for program in "${programs[@]}"; do
    install "$from/$program/$program$extension" "$out/$platform/"
    [[ ! -e $from/$program/$program.dbg ]] || install -D -m 0644 -t "$out/$platform-symbols" "$from/$program/$program.dbg"
  done
}

# add_files PLATFORM: what an archive has beside the programs.
add_files() {
  local platform=$1
  node eng/notices.mjs "$version" "$platform" "$out/$platform"
  cp LICENSE "$out/$platform/"
  dotnet msbuild src/Tenet.Foundation -v:q -t:FindVersion,PackReadme -p:PackageNotice= -p:PackageReadmeSource="$root"/docs/getting-started.md -p:PublishedReadme="$out/$platform"/README.md
  case $platform in
    linux-*) cp packaging/systemd/* packaging/monitoring/* "$out/$platform/" ;;
    win-*) cp packaging/windows/install-service.ps1 "$out/$platform/" ;;
  esac
}

# archive FOLDER: Windows unpacks tar.gz since Windows 10, so one kind of archive serves all.
archive() {
  tar -C "$out" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" --transform "s:^$1:tenet-$version-$1:" -cf - "$1" |
    gzip -n >"$out/tenet-$version-$1.tar.gz"
}

[[ ! -d $out || -e $out/SHA256SUMS || -z $(ls -A "$out") ]] || fail "$out has files and is no release. Name an empty directory with -o"
check_tools
version=$(dotnet msbuild src/Tenet.Foundation -t:FindVersion -getProperty:Version)
# Archives and packages hold the time of the commit, not that of the build.
SOURCE_DATE_EPOCH=$([[ -e .git ]] && git log -1 --format=%ct || stat --format=%Y eng/commit.txt)
export SOURCE_DATE_EPOCH
rm -rf "$out"
mkdir -p "$out"
touch "$out/SHA256SUMS"

for platform in "${platforms[@]}"; do
  echo "== Tenet $version for $platform"
  make_programs "$platform"
  add_files "$platform"
  archive "$platform"
  [[ $platform == linux-* ]] || continue
  [[ ! -d $out/$platform-symbols ]] || { archive "$platform-symbols" && rm -r "${out:?}/$platform-symbols"; }
  packaging/linux-packages.sh "$version" "$platform" "$out"
done

echo "== chart, Dockerfile and sources"
"$helm" package packaging/helm/tenet --version "$version" --app-version "$version" --destination "$out" >/dev/null
cp packaging/docker/Dockerfile packaging/docker/compose.yaml "$out/"
[[ ! -e .git ]] || git archive --prefix="tenet-$version-source/" --output="$out/tenet-$version-source.tar.gz" HEAD

if [[ -n $nuget ]]; then
  echo "== NuGet packages"
  node eng/notices.mjs "$version" any "$out/any"
  dotnet pack packaging/packages.proj "${build[@]}" -p:ReleaseDir="$out" -o "$out/packages"
  rm -r "$out/any"
  # A host of releases has no folders. The packages are compressed already.
  tar -C "$out" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -cf "$out/tenet-$version-nuget.tar" packages
fi

echo "== $out"
cd "$out"
find . -maxdepth 1 -type f ! -name SHA256SUMS -printf '%P\0' | sort -z | xargs -0 sha256sum >SHA256SUMS
ls

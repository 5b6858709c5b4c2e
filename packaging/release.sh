#!/usr/bin/env bash
# Makes what is released: tenet, tenetctl and tenetutl as single files for each platform, all three as dotnet tools, the libraries as
# packages, and the checksums of it all. Programs for Linux are native, others bring the runtime. Needs the .NET SDK and gcc; for Linux on
# another processor also its cross compiler (Debian: gcc-aarch64-linux-gnu, gcc-x86-64-linux-gnu), without which those bring the runtime too.
# The console's editor and charts need Node.js and npm. With micromamba, programs for Linux are linked with glibc 2.28 instead of this machine's.
#   usage: packaging/release.sh [-o DIR] [RID ...]     (default: artifacts/release, every platform)
set -euo pipefail
cd "$(dirname "$0")/.."
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
# The build fails if the console lacks its editor and charts.
export TenetRequireBundles=true
out=artifacts/release
platforms=()
while (($# > 0)); do
  case $1 in
    -o) out=${2:?release: -o needs a directory} && shift 2 ;;
    -h | --help) sed -n '2,6s/^# \{0,1\}//p' "$0" && exit 0 ;;
    -*) echo "release: there is no option '$1'" >&2 && exit 2 ;;
    *) platforms+=("$1") && shift ;;
  esac
done
((${#platforms[@]} > 0)) || platforms=(linux-x64 linux-arm64 win-x64 osx-arm64)
programs=(tenet tenetctl tenetutl)
# One compiler for all projects of all platforms instead of one each.
build=(-c Release -v q -clp:NoSummary -p:UseSharedCompilation=true)
# Archives hold the time of the commit, so that one commit makes the same archives.
when=$(git log -1 --format=%ct 2>/dev/null || date +%s)
version=$(sed -n 's:.*<Version>\(.*\)</Version>.*:\1:p' Directory.Build.props)

# Sets what makes native programs for a platform.
choose_compiler() {
  compiler=()
  local processor
  case $1 in
    linux-x64) processor=x86_64 ;;
    linux-arm64) processor=aarch64 ;;
    *) return ;;
  esac
  eng/get-sysroot.sh "$1" || echo "release: the programs for $1 will need the glibc of this machine instead of 2.28" >&2
  local tools=$processor-linux-gnu
  if [[ $(uname -m) == "$processor" ]]; then
    return
  elif command -v "$tools-gcc" >/dev/null; then
    compiler=(-p:CppCompilerAndLinker="$tools-gcc" -p:ObjCopyName="$tools-objcopy")
  else
    echo "release: the programs for $1 bring the runtime instead of being native: there is no $tools-gcc here (Debian: gcc-${tools//_/-})" >&2
    compiler=(-p:PublishAot=false)
  fi
}

rm -rf "$out"
mkdir -p "$out"
for platform in "${platforms[@]}"; do
  choose_compiler "$platform"
  for program in "${programs[@]}"; do
    echo "== $program for $platform"
    dotnet publish "apps/$program" "${build[@]}" "${compiler[@]}" -r "$platform" -o "$out/$platform"
  done
  mkdir -p "$out/$platform-symbols"
  find "$out/$platform" -name '*.dbg' -exec mv {} "$out/$platform-symbols/" \;
  cp LICENSE README.md "$out/$platform/"
  [[ $platform == linux-* ]] && cp packaging/systemd/* "$out/$platform/"
  [[ $platform == win-* ]] && cp packaging/windows/install-service.ps1 "$out/$platform/"
  # Windows unpacks tar.gz since Windows 10; one kind of archive serves all.
  for folder in "$platform" "$platform-symbols"; do
    rmdir "$out/$folder" 2>/dev/null && continue
    tar -C "$out" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$when" --transform "s:^$folder:tenet-$version-$folder:" \
      -cf - "$folder" | gzip -n -9 >"$out/tenet-$version-$folder.tar.gz"
  done
done

echo "== packages"
dotnet pack packaging/packages.proj "${build[@]}" -o "$out/packages"

(cd "$out" && find . -name '*.tar.gz' -o -name '*.nupkg' -o -name '*.snupkg' | sort | xargs sha256sum >SHA256SUMS)
echo "== $out"
(cd "$out" && ls -l ./*.tar.gz packages && cat SHA256SUMS)

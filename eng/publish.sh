#!/usr/bin/env bash
# Compiles tenet, tenetctl and tenetutl as native programs, each into a folder of its name.
#   usage: eng/publish.sh [DIR [linux-x64 | linux-arm64]]      (default: artifacts/publish, for this machine)
set -euo pipefail
cd "$(dirname "$0")/.."
source eng/cross-compiler.sh
platform=${2:-$own_platform}
choose_compiler "$platform"
eng/get-sysroot.sh "$platform" || echo "dev: the programs will need the glibc of this machine, or a newer one" >&2
options=(-c Release -r "$platform" "${compiler[@]}" -v q -clp:NoSummary -p:ProgramsDir="$(realpath -m "${1:-artifacts/publish}")")
dotnet build apps/native.proj "${options[@]}"
# Much of the native compiler's work uses one core. Within one build, MSBuild often gives all three programs to one node, which takes them in turn.
# tenet takes as long as both tools together. They get a lower priority, so that tenet is not left to finish alone.
# shellcheck disable=SC2016
prioritized='[[ $0 == tenet ]] || set -- nice -n 6 "$@"; exec "$@"'
printf '%s\n' tenet tenetctl tenetutl | xargs -P 3 -I PROGRAM bash -c "$prioritized" PROGRAM dotnet publish apps/PROGRAM --no-build -m:1 "${options[@]}"

#!/usr/bin/env bash
# Compiles tenet, tenetctl and tenetutl as native programs, each into a folder of its name.
#   usage: eng/publish.sh [DIR]      (default: artifacts/publish)
set -euo pipefail
cd "$(dirname "$0")/.."
platform=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')
eng/get-sysroot.sh "$platform" || echo "dev: the programs will need the glibc of this machine, or a newer one" >&2
options=(-c Release -r "$platform" -v q -clp:NoSummary -p:ProgramsDir="$(realpath -m "${1:-artifacts/publish}")")
dotnet build apps/native.proj "${options[@]}"
# Much of the native compiler's work uses one core. Within one build, MSBuild often gives all three programs to one node, which takes them in turn.
# tenet takes as long as both tools together. They get a lower priority, so that tenet is not left to finish alone.
# shellcheck disable=SC2016
prioritized='[[ $0 == tenet ]] || set -- nice -n 6 "$@"; exec "$@"'
printf '%s\n' tenet tenetctl tenetutl | xargs -P 3 -I PROGRAM bash -c "$prioritized" PROGRAM dotnet publish apps/PROGRAM --no-build -m:1 "${options[@]}"

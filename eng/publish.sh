#!/usr/bin/env bash
# Compiles tenet, tenetctl and tenetutl as native programs, each into a folder of its name.
#   usage: eng/publish.sh [DIR]      (default: artifacts/publish)
set -euo pipefail
cd "$(dirname "$0")/.."
platform=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')
eng/get-sysroot.sh "$platform" || echo "dev: the programs will need the glibc of this machine, or a newer one" >&2
exec dotnet publish apps/native.proj -c Release -r "$platform" -m:3 -v q -clp:NoSummary -p:ProgramsDir="$(realpath -m "${1:-artifacts/publish}")"

#!/usr/bin/env bash
# Puts glibc 2.28 into ~/.cache/tenet-sysroot/PLATFORM. Native programs are linked with it (apps/Directory.Build.targets), and tests run them on it.
# Does nothing if it is there.
#   usage: eng/get-sysroot.sh [linux-x64 | linux-arm64]     (default: this machine's)
set -euo pipefail
platform=${1:-linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')}
dir=$HOME/.cache/tenet-sysroot
[[ -e $dir/$platform/lib64/libc.so.6 ]] && exit 0

fail() { echo "get-sysroot: $*" >&2; exit 1; }
case $platform in
  linux-x64) package=sysroot_linux-64 ;;
  linux-arm64) package=sysroot_linux-aarch64 ;;
  *) fail "there is no glibc 2.28 for $platform" ;;
esac
command -v micromamba >/dev/null || fail "this needs micromamba, to install glibc 2.28 (conda-forge's $package)"

mkdir -p "$dir"
# The gate gets it for the programs and for the tests at the same time.
exec 9>"$dir/lock"
flock 9
[[ -e $dir/$platform/lib64/libc.so.6 ]] && exit 0
work=$(mktemp -d "$dir/new.XXXXXX")
trap 'rm -rf "$work"' EXIT
micromamba create --quiet --yes --prefix "$work/prefix" --override-channels --channel conda-forge --no-deps "$package=2.28" >&2
mv -T "$work"/prefix/*-conda-linux-gnu/sysroot "$dir/$platform"

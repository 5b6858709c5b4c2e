#!/usr/bin/env bash
# Gets what builds the programs for linux-arm64 and runs them on another processor (tests/platforms). Does nothing if it is there.
#   from Debian        the cross compiler and qemu's user mode (needs root). Debian 13's glibc and OpenSSL for ARM, into ~/.cache/tenet-arm/root
#   from conda-forge   glibc 2.28 to link with (needs micromamba)
set -euo pipefail
dir=$HOME/.cache/tenet-arm
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
# shellcheck source=eng/debian-suites.sh
source "$(dirname "$0")/debian-suites.sh"

# qemu-user-static and qemu-user-binfmt would register qemu with the machine's kernel. The tests call it by name.
debian_install gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user curl iproute2 openssl python3
"$(dirname "$0")/get-sysroot.sh" linux-arm64
[[ ! -d $dir/root ]] || exit 0

architecture=arm64
unpack_libraries "$work/root"
mkdir -p "$dir"
rm -rf "$dir/root.new"
mv "$work/root" "$dir/root.new"
mv "$dir/root.new" "$dir/root"

#!/usr/bin/env bash
# Gets the virtual machines of tests/platforms. Does nothing if they are there.
#   installed   qemu, and the programs that make file systems (needs root)
#   unpacked    Debian 13's kernel, BusyBox, glibc and OpenSSL, into ~/.cache/tenet-guests/{amd64,arm64}. The kernel for ARM has pages of 16 KiB
set -euo pipefail
dir=$HOME/.cache/tenet-guests
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
# shellcheck source=eng/debian-suites.sh
source "$(dirname "$0")/debian-suites.sh"

# add_module NAME LIST: puts it into the root, and into that list after the modules that it needs. A module that is built in has no file.
add_module() {
  local file needed
  file=$(find "$work/kernel" -name "${1//[-_]/?}.ko.xz" -print -quit)
  [[ -n $file ]] && ! grep -qsx "$1" "$modules/$2.list" || return 0
  xz --decompress --stdout "$file" >"$modules/$1.ko"
  for needed in $(tr '\0' '\n' <"$modules/$1.ko" | sed -n 's/^depends=//p' | tr , ' '); do add_module "$needed" "$2"; done
  echo "$1" >>"$modules/$2.list"
}

# get ARCHITECTURE PACKAGE: the package depends on the newest kernel of its kind.
get() {
  local architecture=$1 new=$dir/$1.new modules=$dir/$1.new/root/modules name
  [[ ! -d $dir/$1 ]] || return 0
  rm -rf "$new" "$work/trixie" "$work/kernel"
  mkdir -p "$modules"
  unpack_libraries "$new/root"
  unpack_from trixie "$new/root" busybox-static
  unpack_from trixie "$work/kernel" "$(in_suite trixie apt-cache depends "$2" | awk '/Depends: linux-image/ && !found++ {print $2}')"
  cp "$work"/kernel/boot/vmlinuz-* "$new/kernel"
  for name in crc32c_generic virtio_blk virtio_net; do add_module $name base; done
  for name in ext4 xfs btrfs; do
    touch "$modules/$name.list"
    add_module $name $name
  done
  mv "$new" "$dir/$1"
}

debian_install qemu-system-x86 qemu-system-arm btrfs-progs cpio e2fsprogs iproute2 python3 xfsprogs xz-utils
get amd64 linux-image-cloud-amd64
get arm64 linux-image-arm64-16k

# shellcheck shell=bash
# Makes copies of built projects that take Tenet's branches for macOS, in $work. Source it in the root of the checkout.
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
fail() { echo "FAILED: $*" >&2; exit 1; }

gcc -shared -fPIC -Wall -Werror -Wl,--no-as-needed -o "$work/liblibc.so" tests/mac/libc.c
gcc -shared -fPIC -Wall -Werror -o "$work/sockets.so" tests/mac/sockets.c

# copy_for_mac PROJECT: an assembly names each method that it calls, and these two names are equally long.
# .NET looks for "libc" as liblibc.so beside the assembly, before it asks the system.
copy_for_mac() {
  local built=artifacts/bin/$1/${MAC_CONFIGURATION:-release}
  [[ -e $built/$1.dll ]] || fail "$built has no build. Run ./dev build"
  cp -r "$built" "$work/$1"
  cp "$work/liblibc.so" "$work/$1"
  find "$work/$1" -maxdepth 1 -iname 'tenet*.dll' -exec env LC_ALL=C sed -zi 's/IsLinux$/IsMacOS/; t; s/IsMacOS$/IsLinux/' {} +
  ! cmp -s {"$built","$work/$1"}/Tenet.Foundation.dll || fail "Tenet.Foundation no longer calls IsLinux and IsMacOS"
}

# programs_for_mac: the three programs, in $work/bin.
programs_for_mac() {
  local program
  mkdir "$work/bin"
  for program in tenet tenetctl tenetutl; do
    copy_for_mac $program
    printf '#!/usr/bin/env bash\nLD_PRELOAD=%q exec dotnet %q "$@"\n' "$work/sockets.so" "$work/$program/$program.dll" >"$work/bin/$program"
    chmod +x "$work/bin/$program"
  done
  [[ $("$work/bin/tenet" --version) != *'OS/Arch: linux/'* ]] || fail "tenet still takes the branches for Linux"
}

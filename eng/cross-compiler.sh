# shellcheck shell=bash disable=SC2034
# For the scripts that compile native programs, so that the tests get the same ones as a release.
own_platform=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')

# choose_compiler PLATFORM: sets `compiler` to the options that make native programs for it.
choose_compiler() {
  compiler=()
  [[ $1 == linux-* && $1 != "$own_platform" ]] || return 0
  local tools=x86_64-linux-gnu
  [[ $1 == linux-x64 ]] || tools=aarch64-linux-gnu
  command -v "$tools-gcc" >/dev/null || { echo "${0##*/}: $1 needs $tools-gcc (Debian: gcc-${tools//_/-}). Install it, or name the other platforms" >&2; exit 2; }
  compiler=(-p:CppCompilerAndLinker="$tools-gcc" -p:ObjCopyName="$tools-objcopy")
}

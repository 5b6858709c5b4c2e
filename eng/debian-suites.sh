# shellcheck shell=bash
# For the scripts that take packages from another suite of Debian than the machine's. They need no root, and work in $work, which is removed at the end.
mirror=${TENET_DEBIAN_MIRROR:-$(awk '/^URIs:/ {print $2; exit}' /etc/apt/sources.list.d/debian.sources 2>/dev/null || true)}
[[ -n $mirror ]] || mirror=$(awk '$1 == "deb" {print $2; exit}' /etc/apt/sources.list 2>/dev/null || true)
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/none"
# A script that wants the packages of another processor sets this before it asks for the first.
architecture=$(dpkg --print-architecture 2>/dev/null || true)

# in_suite SUITE PROGRAM ARGUMENTS: runs apt-get or apt-cache with that suite as its only source, and with lists of its own.
in_suite() {
  local home=$work/$1 program=$2
  shift 2
  "$program" -qq -o "Dir::Etc::sourcelist=$home/sources.list" -o "Dir::Etc::sourceparts=$work/none" -o "Dir::Etc::preferencesparts=$work/none" \
    -o "Dir::State::lists=$home/lists" -o "Dir::State::status=/dev/null" -o "Dir::Cache=$home" -o Acquire::Languages=none \
    -o Acquire::Check-Valid-Until=false -o "APT::Sandbox::User=$(id -un)" -o "APT::Architecture=$architecture" -o "APT::Architectures=$architecture" "$@"
}

# version_in SUITE PACKAGE: the version that the suite has now. Debian's signature vouches for the packages, so no version is written down here.
version_in() {
  if [[ ! -d $work/$1 ]]; then
    mkdir -p "$work/$1/lists/partial" "$work/$1/archives/partial"
    echo "deb [signed-by=$keyring] $mirror $1 main" >"$work/$1/sources.list"
    in_suite "$1" apt-get update >&2 || return 0
  fi
  in_suite "$1" apt-cache show "$2" 2>/dev/null | sed -n 's/^Version: //p' | sort -V | tail -1 || true
}

# unpack_from SUITE FOLDER PACKAGES...: only their files. None of their scripts runs.
unpack_from() {
  local package downloads
  [[ -n $(version_in "$1" "$3") ]] || { echo "${0##*/}: $1 of $mirror has no $3 for $architecture. Name a Debian mirror in TENET_DEBIAN_MIRROR" >&2; return 1; }
  downloads=$(mktemp -d -p "$work")
  (cd "$downloads" && in_suite "$1" apt-get download "${@:3}" >&2)
  for package in "$downloads"/*.deb; do dpkg-deb --extract "$package" "$2"; done
}

# unpack_libraries FOLDER: a root with all that the native programs load.
unpack_libraries() {
  unpack_from trixie "$1" libc6 libssl3t64 libzstd1 zlib1g
  rm -r "${1:?}"/usr/share "$1"/usr/lib/*/gconv
  ln -s usr/lib "$1/lib"
  ln -s usr/lib64 "$1/lib64"
}

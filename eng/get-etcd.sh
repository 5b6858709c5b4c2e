#!/usr/bin/env bash
# Puts real etcd, etcdctl and etcdutl, as Debian packages them, where tests and benchmarks look for them:
#   DIR/sid        the newest 3.5 that Debian has
#   DIR/trixie     3.5.16
#   DIR/bookworm   etcdctl 3.4
# Does nothing if they are there. Does not touch the machine's own package sources, and needs no root.
#   usage: eng/get-etcd.sh [DIR]                  (default: TENET_ETCD_DIR, or ~/.cache/tenet-etcd)
#   TENET_DEBIAN_MIRROR   another mirror          (default: the machine's own)
set -euo pipefail
dir=${1:-${TENET_ETCD_DIR:-$HOME/.cache/tenet-etcd}}
mirror=${TENET_DEBIAN_MIRROR:-$(awk '/^URIs:/ {print $2; exit}' /etc/apt/sources.list.d/debian.sources 2>/dev/null || true)}
[[ -n $mirror ]] || mirror=$(awk '$1 == "deb" {print $2; exit}' /etc/apt/sources.list 2>/dev/null || true)
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

fail() { printf 'get-etcd: %s\n' "$@" >&2; exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir "$work/none"

# in_suite SUITE PROGRAM ARGUMENTS: runs apt-get or apt-cache with that suite as its only source, and with lists of its own.
in_suite() {
  local home=$work/$1 program=$2
  shift 2
  "$program" -qq -o "Dir::Etc::sourcelist=$home/sources.list" -o "Dir::Etc::sourceparts=$work/none" -o "Dir::Etc::preferencesparts=$work/none" \
    -o "Dir::State::lists=$home/lists" -o "Dir::State::status=/dev/null" -o "Dir::Cache=$home" -o Acquire::Languages=none \
    -o Acquire::Check-Valid-Until=false -o "APT::Sandbox::User=$(id -un)" "$@"
}

# version_in SUITE: the version of etcd that it has now. Debian's signature vouches for the packages, so no version is written down here.
version_in() {
  if [[ ! -d $work/$1 ]]; then
    mkdir -p "$work/$1/lists/partial" "$work/$1/archives/partial"
    echo "deb [signed-by=$keyring] $mirror $1 main" >"$work/$1/sources.list"
    in_suite "$1" apt-get update >&2 || return 0
  fi
  in_suite "$1" apt-cache show etcd-client 2>/dev/null | sed -n 's/^Version: //p' | sort -V | tail -1 || true
}

# get FOLDER MINOR PROGRAMS SUITES: takes the programs from the first suite that has this minor version.
get() {
  local folder=$dir/$1 minor=$2 programs=$3 suites=$4 suite program version missing=
  for program in $programs; do [[ -x $folder/$program ]] || missing=yes; done
  [[ -n $missing ]] || return 0
  [[ -f $keyring ]] && command -v apt-get >/dev/null ||
    fail "this needs apt-get and the package debian-archive-keyring. Without them, put $programs of etcd $minor into $folder."
  for suite in $suites; do
    version=$(version_in "$suite")
    [[ $version == "$minor".* ]] || continue
    (cd "$work/$suite" && in_suite "$suite" apt-get download "etcd-server=$version" "etcd-client=$version" >&2) || continue
    for package in "$work/$suite"/*.deb; do dpkg-deb -x "$package" "$work/$suite/root"; done
    for program in $programs; do install -D -m 0755 "$work/$suite/root/usr/bin/$program" "$folder/$program"; done
    return 0
  done
  fail "none of the suites '$suites' of $mirror has etcd $minor. Name a Debian mirror in TENET_DEBIAN_MIRROR, or put $programs into $folder."
}

get trixie 3.5 "etcd etcdctl etcdutl" trixie
# When unstable moves on to 3.6, testing keeps the last 3.5 for a while, and stable keeps one for years.
get sid 3.5 "etcd etcdctl etcdutl" "sid testing trixie"
get bookworm 3.4 etcdctl bookworm
echo "$dir"

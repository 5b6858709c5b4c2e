#!/usr/bin/env bash
# Puts real etcd, etcdctl and etcdutl, as Debian packages them, where tests and benchmarks look for them:
#   DIR/sid        the newest 3.5 that Debian has
#   DIR/trixie     3.5.16
#   DIR/bookworm   etcd and etcdctl 3.4
# Does nothing if they are there. Does not touch the machine's own package sources, and needs no root.
#   usage: eng/get-etcd.sh [DIR]                  (default: TENET_ETCD_DIR, or ~/.cache/tenet-etcd)
#   TENET_DEBIAN_MIRROR   another mirror          (default: the machine's own)
set -euo pipefail
dir=${1:-${TENET_ETCD_DIR:-$HOME/.cache/tenet-etcd}}
# shellcheck source=eng/debian-suites.sh
source "$(dirname "$0")/debian-suites.sh"

fail() { printf 'get-etcd: %s\n' "$@" >&2; exit 1; }

# get FOLDER MINOR PROGRAMS SUITES: takes the programs from the first suite that has this minor version.
get() {
  local folder=$dir/$1 minor=$2 programs=$3 suites=$4 suite program version missing=
  for program in $programs; do [[ -x $folder/$program ]] || missing=yes; done
  [[ -n $missing ]] || return 0
  [[ -f $keyring ]] && command -v apt-get >/dev/null ||
    fail "this needs apt-get and the package debian-archive-keyring. Without them, put $programs of etcd $minor into $folder."
  for suite in $suites; do
    version=$(version_in "$suite" etcd-client)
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
get bookworm 3.4 "etcd etcdctl" bookworm
echo "$dir"

#!/usr/bin/env bash
# Gets the clients that tests/clients runs, into ~/.cache/tenet-client-suites. Does nothing if they are there.
#   from Debian 13   etcd3gw and tooz with their tests, Go, and the sources of etcd's Go client 3.5. They are only unpacked
#   from Debian      the libraries of the two Python clients (needs root)
#   from npm         etcd3
set -euo pipefail
dir=$HOME/.cache/tenet-client-suites
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
# shellcheck source=eng/debian-suites.sh
source "$(dirname "$0")/debian-suites.sh"

fail() { echo "get-client-suites: $*" >&2; exit 1; }

# unpack FOLDER PATTERN PACKAGES...: of these packages and all that they need, those whose names match.
unpack() {
  local folder=$dir/$1 names package
  [[ ! -d $folder ]] || return 0
  [[ -n $(version_in trixie "$3") ]] || fail "trixie of $mirror has no $3. Name a Debian mirror in TENET_DEBIAN_MIRROR."
  mapfile -t names < <(in_suite trixie apt-get install --simulate --no-install-recommends "${@:3}" | awk -v wanted="$2" '$1 == "Inst" && $2 ~ wanted {print $2}')
  rm -rf "$folder.new"
  mkdir -p "$work/$1" "$folder.new"
  (cd "$work/$1" && in_suite trixie apt-get download "${names[@]}" >&2)
  for package in "$work/$1"/*.deb; do dpkg-deb --extract "$package" "$folder.new"; done
  mv "$folder.new" "$folder"
}

unpack python '^python3-(etcd3gw|tooz)$' python3-etcd3gw python3-tooz
unpack go '^golang-' golang-etcd-server-dev golang-go
debian_install curl iproute2 python3-{ddt,fasteners,futurist,oslo.serialization,oslo.utils,oslotest,pytest,pytest-timeout,requests,stevedore,tenacity,voluptuous}
if [[ ! -f $dir/package-lock.json ]]; then
  command -v npm >/dev/null || fail "etcd3 needs npm"
  npm install --prefix "$dir" --silent --no-audit --no-fund --no-update-notifier --ignore-scripts etcd3@1.1.2 >&2
fi

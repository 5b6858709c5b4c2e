# shellcheck shell=bash
# For the scripts that get what tests need.

# The services of those packages, as far as this machine has them.
known_services() {
  local service
  for service in patroni postgresql prometheus; do
    [[ -z $(systemctl list-unit-files --no-legend "$service.service" 2>/dev/null) ]] || echo "$service"
  done
}

# debian_install PACKAGE...: installs those that are missing. Only root can; anybody else is told the command.
# Services that they bring start neither now nor at the next boot. A service that the machine had before stays as it is.
debian_install() {
  local package service before missing=() policy=/usr/sbin/policy-rc.d status=0
  for package in "$@"; do
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  ((${#missing[@]} > 0)) || return 0
  if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
    echo "${0##*/}: some tests need these Debian packages: apt-get install ${missing[*]}" >&2
    return 1
  fi
  before=$(known_services)
  # Debian's packages start their services unless this file forbids it. A machine's own policy stays as it is.
  # Ours forbids it only to this installation, so it does no harm if an interrupted run leaves it behind.
  # shellcheck disable=SC2016
  [[ -e $policy ]] || printf '#!/bin/sh\n[ -z "$TENET_INSTALLS" ] || exit 101\n' | install -m 0755 /dev/stdin "$policy"
  apt-get update -qq >&2 &&
    TENET_INSTALLS=1 NEEDRESTART_SUSPEND=1 DEBIAN_FRONTEND=noninteractive \
      apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${missing[@]}" >/dev/null || status=$?
  ! grep -qs TENET_INSTALLS "$policy" || rm -f "$policy"
  for service in $(known_services); do
    [[ $before == *"$service"* ]] || systemctl --quiet disable "$service" 2>/dev/null || true
  done
  return $status
}

# shellcheck shell=bash
# For the scripts that get what tests need.

# debian_install PACKAGE...: installs those that are missing. Only root can; anybody else is told the command.
# Their services start neither now nor at the next boot.
debian_install() {
  local package missing=() policy=/usr/sbin/policy-rc.d ownPolicy='' status=0
  for package in "$@"; do
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] || missing+=("$package")
  done
  ((${#missing[@]} > 0)) || return 0
  if ((EUID != 0)) || ! command -v apt-get >/dev/null; then
    echo "${0##*/}: some tests need these Debian packages: apt-get install ${missing[*]}" >&2
    return 1
  fi
  # Debian's packages start their services unless this file forbids it. A machine's own policy stays as it is.
  if [[ ! -e $policy ]]; then
    ownPolicy=yes
    printf '#!/bin/sh\nexit 101\n' | install -m 0755 /dev/stdin "$policy"
  fi
  apt-get update -qq >&2 &&
    DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=600 install -y -qq --no-install-recommends "${missing[@]}" >/dev/null || status=$?
  [[ -z $ownPolicy ]] || rm -f "$policy"
  for package in "${missing[@]}"; do
    case $package in patroni | postgresql | prometheus) systemctl --quiet disable "$package" 2>/dev/null || true ;; esac
  done
  return $status
}

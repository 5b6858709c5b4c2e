#!/usr/bin/env bash
# Installs what the tests of gray failures need for their own networks and disks. Needs root, and does nothing if it is there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"

debian_install nftables iproute2 e2fsprogs python3

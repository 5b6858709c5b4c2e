#!/usr/bin/env bash
# Installs dnsmasq, the name server of the tests' own networks, without its service. Needs root, and does nothing if it is there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"

debian_install dnsmasq-base iproute2

#!/usr/bin/env bash
# Installs libfaketime, with which tests move the clocks of a member. Does nothing if it is there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
debian_install libfaketime

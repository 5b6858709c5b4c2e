#!/usr/bin/env bash
# Installs the model checker Spin, and the C compiler that builds its verifiers. Does nothing if they are there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
debian_install spin gcc libc6-dev

#!/usr/bin/env bash
# Installs what a whole build needs beside the SDK: a linker for the native programs, and Node.js for the console's editor and charts.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
debian_install gcc libc6-dev
command -v npm >/dev/null || debian_install nodejs npm

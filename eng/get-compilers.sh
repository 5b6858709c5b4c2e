#!/usr/bin/env bash
# Installs a linker for the native programs, and checks for Node.js, which bundles the console's editor and charts. Debian's Node.js is too old.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
debian_install gcc libc6-dev
node_major=$(node -p 'parseInt(process.versions.node)' 2>/dev/null) || node_major=0
((node_major >= 26)) || { echo 'get-compilers: install Node.js 26 or newer with npm, and put it into PATH' >&2; exit 1; }

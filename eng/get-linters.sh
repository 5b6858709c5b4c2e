#!/usr/bin/env bash
# Installs the linters of shell and Python. Does nothing if they are there.
set -euo pipefail
# shellcheck source=eng/debian.sh
source "$(dirname "$0")/debian.sh"
debian_install shellcheck pyflakes3

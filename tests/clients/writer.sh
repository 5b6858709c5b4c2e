#!/usr/bin/env bash
# Lints and builds the program in ./writer.
#   usage: tests/clients/writer.sh FILE
set -euo pipefail
file=$(realpath -m "$1")
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh

enter_go_package tests/clients/writer
go build -o "$file"

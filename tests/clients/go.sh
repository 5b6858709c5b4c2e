#!/usr/bin/env bash
# Lints and runs the tests on etcd's Go client. Arguments go to `go test`, such as -run Quota.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh
isolate tests/clients/go.sh "$@"

enter_go_package tests/clients/go
TENET_PROGRAMS=$programs go test -vet=off -v "$@"

#!/usr/bin/env bash
# Lints and runs the tests on etcd's Go client. Arguments go to `go test`, such as -run Quota.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh
isolate tests/clients/go.sh "$@"

export GOROOT=$tools/go/usr/lib/go GOPATH=$tools/go/usr/share/gocode GOCACHE=$tools/go-build GO111MODULE=off GOENV=off CGO_ENABLED=0
PATH=$GOROOT/bin:$PATH
cd tests/clients/go
unformatted=$(gofmt -d .)
[[ -z $unformatted ]] || fail "gofmt wants these changes: $unformatted"
go vet
TENET_PROGRAMS=$programs go test -vet=off -v "$@"

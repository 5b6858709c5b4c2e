#!/usr/bin/env bash
# Runs the tests of real files on Tenet's branches for macOS. Those that are only for Linux skip, as they would on a Mac.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/mac/branches.sh

# run_tests PROJECT FILTER
run_tests() {
  local name=Tenet.$1.Tests
  copy_for_mac "$name"
  dotnet test "$work/$name/$name.dll" --filter "Run!=Long&($2)" -- RunConfiguration.TreatNoTestsAsError=true
}

run_tests Foundation 'FullyQualifiedName~.Files.'
run_tests Bolt 'FullyQualifiedName~.OpenTests.|FullyQualifiedName~.ConcurrencyTests.'

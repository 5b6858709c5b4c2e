#!/usr/bin/env bash
# Runs the client's tests on .NET 8 and 9, against a member that runs on .NET 11. It is a job of ./dev long.
set -euo pipefail
cd "$(dirname "$0")/.."
frameworks=(net8.0 net9.0)
project=(tests/Tenet.Client.Tests -c Quick -p:TenetAllFrameworks=true)
eng/get-runtimes.sh
dotnet build apps/tenet -c Release -v q -clp:NoSummary
for framework in "${frameworks[@]}"; do dotnet build "${project[@]}" -f "$framework" -v q -clp:NoSummary; done
printf '%s\n' "${frameworks[@]}" |
  xargs -P 2 -I FRAMEWORK dotnet test "${project[@]}" -f FRAMEWORK --no-build --filter 'Run!=Long' --logger trx \
    --results-directory "${JOB_RESULTS:-artifacts/test-results/frameworks}" -- RunConfiguration.DotNetHostPath="$PWD/artifacts/dotnet/dotnet" \
    RunConfiguration.TreatNoTestsAsError=true

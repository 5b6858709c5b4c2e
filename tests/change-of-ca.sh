#!/usr/bin/env bash
# Changes the CA of three members under the load of a Kubernetes API server, as docs/operations/tls.md says. It fails if one call does.
set -euo pipefail
cd "$(dirname "$0")/.."
exec dotnet run -c Release --project bench/Tenet.Bench -- rotation --tenet "${TENET_PROGRAMS:-artifacts/publish}/tenet/tenet"

#!/usr/bin/env bash
# Lints the scripts: shell with ShellCheck, Python with Pyflakes, JavaScript with ESLint and tsc, workflows with actionlint.
# The build lints and type-checks C#.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=eng/debian.sh
source eng/debian.sh
debian_install shellcheck pyflakes3

# These, and ./dev, are older than this check and stay outside it.
older=(eng/get-runtimes.sh eng/get-s3.sh tests/Tenet.Interop.Tests/Gateway/python_clients.py tests/Tenet.Interop.Tests/OtherClients/grpc_core.py)
files() { git ls-files -z -- "$@" "${older[@]/#/:!}"; }

files '*.sh' .ci/run 'packaging/deb/p*' | xargs -0 shellcheck --external-sources --severity=warning
files '*.py' | xargs -0 -r pyflakes3
eng/lint-js.sh
"$(eng/get-release-tools.sh)/actionlint" .github/workflows/*.yml

#!/usr/bin/env bash
# Lints the scripts: shell with ShellCheck, Python with Pyflakes, JavaScript with ESLint and tsc, workflows with actionlint.
# The build lints and type-checks C#. `./dev tools linters release-tools` installs the linters.
set -euo pipefail
cd "$(dirname "$0")/.."

# These are older than this check and stay outside it.
older=(eng/get-runtimes.sh eng/get-s3.sh tests/Tenet.Interop.Tests/Gateway/python_clients.py tests/Tenet.Interop.Tests/OtherClients/grpc_core.py)
files() { git ls-files -z -- "$@" "${older[@]/#/:!}"; }

files '*.sh' dev .ci/run 'packaging/deb/p*' | xargs -0 shellcheck --external-sources --severity=warning
files '*.py' | xargs -0 -r pyflakes3
eng/lint-js.sh
"$HOME/.cache/tenet-release/bin/actionlint" .github/workflows/*.yml

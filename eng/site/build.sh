#!/usr/bin/env bash
# Builds the manual and the API reference as a site, in artifacts/site. A broken link fails it. Needs Node.js.
#   usage: ./dev docs [--serve]      --serve: then serves it at http://127.0.0.1:8080
# With TENET_SOURCE_URL, links to source files lead to that repository. Without it they name the file.
set -euo pipefail
cd "$(dirname "$0")/../.."
[[ $* == '' || $* == --serve ]] || { echo 'usage: ./dev docs [--serve]' >&2; exit 2; }
command -v node >/dev/null || { echo 'docs: this needs Node.js 26 or newer' >&2; exit 2; }
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
docfx() { dotnet tool exec docfx@2.81.0 --yes -- "$@"; }
work=artifacts/site-work site=artifacts/site
rm -rf $work $site
node eng/site/stage.mjs $work
cp -r eng/site/docfx.json eng/site/template $work/

dotnet msbuild eng/site/libraries.proj -restore -m -v:q -p:Configuration=Release -p:LibrariesDir="$PWD/$work/libraries"
docfx $work/docfx.json --warningsAsErrors --logLevel warning
node eng/site/check.mjs $site
echo "docs: the site is in $site"
[[ -z ${1:-} ]] || docfx serve $site --hostname 127.0.0.1 --port 8080

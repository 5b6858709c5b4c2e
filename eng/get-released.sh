#!/usr/bin/env bash
# Builds an earlier release from this repository's history, for the tests of upgrades, and prints its directory. Quick when it is there.
#   DIR/packages   its NuGet packages
#   DIR/tenet      its member, for an installed .NET. DIR/tenetctl and DIR/tenetutl have its tools
#   DIR/programs   the programs with which it tested its packages
#   usage: eng/get-released.sh [COMMIT]   the newest of eng/releases.txt unless told
set -euo pipefail
cd "$(dirname "$0")/.."
commit=${1:-$(grep '^[0-9a-f]' eng/releases.txt | tail -n 1)}
dir=$HOME/.cache/tenet-released/$commit
mkdir -p "${dir%/*}"
# Two test projects ask for it at the same time.
exec 9>"$dir.lock"
flock 9

# An older checkout leaves the directory without the tools.
if [[ ! -d $dir/tenetctl ]]; then
  git cat-file -e "$commit" || { echo "get-released: this clone lacks the commit $commit. Run: git fetch --unshallow" >&2; exit 1; }
  work=$(mktemp -d "$dir.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/source" "$work/built"
  git archive "$commit" | tar -x -C "$work/source"
  # A release may name an older SDK and runtime than this machine has. Today's SDK builds it, and RollForward lets today's runtime run it.
  cp global.json "$work/source"
  # Build servers would inherit the lock and keep it.
  (cd "$work/source" && dotnet pack packaging/packages.proj -o "$work/built/packages" -v q \
    -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:TenetAllFrameworks=false -p:RollForward=Major) >&2 9>&-
  for program in tenet tenetctl tenetutl; do cp -r "$work/source/artifacts/bin/$program/release" "$work/built/$program"; done
  cp -r "$work/source/tests/Tenet.Samples.Tests/Programs" "$work/built/programs"
  rm -rf "$dir"
  mv "$work/built" "$dir"
fi
echo "$dir"

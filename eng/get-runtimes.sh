#!/usr/bin/env bash
# Puts a dotnet with the runtimes of .NET 8 and 9 into artifacts/dotnet. The SDK brings only its own; packages have the others.
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")/.."
root=$PWD/artifacts/dotnet
sdk=$(dirname "$(readlink -f "$(command -v dotnet)")")
platform=linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')
mkdir -p "$root"
cp -r "$sdk/dotnet" "$sdk/host" "$root"
for framework in net8.0 net9.0; do
  dotnet msbuild tests/Tenet.Client.Tests -restore -v:q -t:ResolveFrameworkReferences -getItem:ResolvedRuntimePack -p:TenetAllFrameworks=true \
    -p:TargetFramework=$framework -p:RuntimeIdentifier="$platform" -p:SelfContained=true -p:ArtifactsPath="$PWD/artifacts/runtimes" |
    sed -n 's/.*"PackageDirectory": "\(.*\)".*/\1/p' |
    while read -r package; do
      files=("$package"/runtimes/*/lib/*/Microsoft.*.App.deps.json)
      name=$(basename "${files[0]}" .deps.json)
      mkdir -p "$root/shared/$name/$(basename "$package")"
      ln -sf "$package"/runtimes/*/{lib/*,native}/* "$root/shared/$name/$(basename "$package")"
    done
done
"$root/dotnet" --list-runtimes

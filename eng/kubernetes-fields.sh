#!/usr/bin/env bash
# Makes the console's table of Kubernetes' fields from the newest Go sources that Debian has. Run it when Kubernetes has a new version.
# It then compares the console's reading with the pairs of protobuf and JSON that those sources have for each kind. Needs apt-get, Python and Node.js.
#   TENET_DEBIAN_MIRROR   another mirror          (default: the machine's own)
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=eng/debian-suites.sh
source eng/debian-suites.sh

versions=()
for package in golang-k8s-{api,apimachinery,apiextensions-apiserver}-dev; do
  version=$(version_in sid "$package")
  [[ -n $version ]] || { echo "kubernetes-fields: sid of $mirror has no $package. Name a Debian mirror in TENET_DEBIAN_MIRROR." >&2; exit 1; }
  (cd "$work/sid" && in_suite sid apt-get download "$package=$version")
  dpkg-deb -x "$work/sid/${package}_"*.deb "$work/root"
  versions+=("$package $version")
done

sources=$work/root/usr/share/gocode/src
printf -v named '%s, ' "${versions[@]}"
python3 eng/kubernetes_fields.py "$sources" "${named%, }" >"$work/table.json"
cp "$work/table.json" src/Tenet.Console/Pages/kubernetes-fields.json
node tests/Tenet.Console.Tests/Modules/kubernetes-pairs.mjs "$sources/k8s.io/api/testdata/HEAD"

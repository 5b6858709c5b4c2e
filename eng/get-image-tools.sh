#!/usr/bin/env bash
# Installs what the tests of the shipped files need (tests/Tenet.Interop.Tests/Shipped). Needs root, Debian and micromamba. Quick when all is there.
#   from Debian             buildah, bubblewrap, iproute2, curl, perf
#   DIR/images              a stand-in for debian:trixie-slim, made from Debian's packages; the Dockerfile's first stage; a machine with systemd,
#                           rpm, and the package of Debian's etcd in /opt
#   DIR/fips.so             OpenSSL's FIPS provider, for that first stage
#   DIR/kubeadm, DIR/tools  kubeadm; dotnet-trace and dotnet-counters
# DIR is ~/.cache/tenet-images.
#   TENET_DEBIAN_MIRROR   another mirror          (default: the machine's own)
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=eng/debian.sh
source eng/debian.sh
export DOTNET_CLI_TELEMETRY_OPTOUT=1 DOTNET_NOLOGO=1
dir=$HOME/.cache/tenet-images
mirror=${TENET_DEBIAN_MIRROR:-$(awk '/^URIs:/ {print $2; exit}' /etc/apt/sources.list.d/debian.sources 2>/dev/null || true)}
[[ -n $mirror ]] || mirror=$(awk '$1 == "deb" {print $2; exit}' /etc/apt/sources.list 2>/dev/null || true)

fail() { echo "get-image-tools: $*" >&2; exit 1; }
((EUID == 0)) || fail "this needs root"
for tool in apt-get micromamba dotnet; do
  command -v "$tool" >/dev/null || fail "this needs $tool"
done

mkdir -p "$dir"
work=$(mktemp -d)
trap 'wait; rm -rf "$work"' EXIT
exec >&2

images() { buildah --root "$dir/images" --runroot "$work/run" --storage-driver overlay --storage-opt overlay.skip_mount_home=true "$@"; }
build() { images build --quiet --format docker --layers --pull-never --isolation chroot "$@" "$work/empty" >"$work/build.log" 2>&1 || fail "$(cat "$work/build.log")"; }
has_image() { images inspect --type image "$1" >/dev/null 2>&1; }

get_programs() {
  eng/get-sysroot.sh
  [[ -x $dir/kubeadm/bin/kubeadm ]] ||
    micromamba create --quiet --yes --prefix "$dir/kubeadm" --override-channels --channel conda-forge --no-deps kubernetes-node=1.34
  for tool in dotnet-trace dotnet-counters; do
    [[ -x $dir/tools/$tool ]] || dotnet tool install --tool-path "$dir/tools" "$tool" --version 10.0.750501 >/dev/null
  done
}
get_programs &
programs=$!

debian_install buildah bubblewrap mmdebstrap debian-archive-keyring iproute2 curl procps linux-perf
bwrap --help | grep -- --tmp-overlay >/dev/null || fail "this needs bubblewrap 0.11 or newer: apt-get install bubblewrap"

# Debian makes its slim image in the same way: the required packages and apt, without manuals and translations.
mkdir "$work/empty"
if ! has_image docker.io/library/debian:trixie-slim; then
  mmdebstrap --quiet --variant=minbase --dpkgopt=force-unsafe-io --aptopt='Acquire::Languages "none"' \
    --dpkgopt='path-exclude=/usr/share/'{doc,info,locale,man}'/*' trixie "$work/debian.tar" "deb $mirror trixie main"
  container=$(images from scratch)
  images add --quiet "$container" "$work/debian.tar" /
  images config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin --cmd bash "$container"
  images commit --quiet --format docker --rm "$container" docker.io/library/debian:trixie-slim >/dev/null
fi

# The tests build the whole Dockerfile and find the layers of this stage in the cache.
build --file packaging/docker/Dockerfile --target base --tag tenet-base

if [[ ! -s $dir/fips.so ]]; then
  cat >"$work/fips" <<'DOCKERFILE'
FROM tenet-base
RUN apt-get update && apt-get install -y --no-install-recommends openssl-provider-fips
DOCKERFILE
  build --file "$work/fips" --tag tenet-fips
  container=$(images from --pull-never tenet-fips)
  cp "$(images mount "$container")"/usr/lib/*/ossl-modules/fips.so "$dir"
  images rm "$container" >/dev/null
fi

cat >"$work/machine" <<'DOCKERFILE'
FROM tenet-base
RUN apt-get update && apt-get install -y --no-install-recommends systemd rpm curl adduser procps libfaketime etcd-client \
  && apt-get install -y --no-install-recommends --download-only -o Dir::Cache::archives=/opt etcd-server && rm -rf /var/lib/apt/lists/*
DOCKERFILE
build --file "$work/machine" --tag tenet-machine

wait "$programs"
[[ -e $dir/complete ]] || touch "$dir/complete"

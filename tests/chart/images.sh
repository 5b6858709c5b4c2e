#!/usr/bin/env bash
# usage: images.sh DIRECTORY
# Puts the charts and the images of the stories there. Today's are those of the release in TENET_RELEASE, if that is set.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=$1
work=$out/building
helm=$HOME/.cache/tenet-release/bin/helm
mkdir -p "$work"/linux-x64 "$out/images"

images() {
  buildah --root "$work/images" --runroot "$work/run" --storage-driver overlay --storage-opt overlay.skip_mount_home=true \
    --storage-opt "overlay.imagestore=$HOME/.cache/tenet-images/images" "$@"
}

# build NAME DOCKERFILE CONTEXT [FLAGS]
build() {
  images build --quiet --format docker --layers --pull-never --isolation chroot --tag "$1" --file "$2" "${@:4}" "$3" >/dev/null
  images push --quiet --disable-compression "$1" "docker-archive:$out/images/${1/:/-}.tar:registry.example.com/$1"
}

if [[ -n ${TENET_RELEASE:-} ]]; then cp "$TENET_RELEASE"/tenet-*.tgz "$out"; else "$helm" package packaging/helm/tenet --destination "$out" >/dev/null; fi
version=$("$helm" show chart "$out"/tenet-*.tgz | sed -n 's/^appVersion: //p')
for program in tenet tenetctl tenetutl; do cp "$TENET_PROGRAMS/$program/$program" "$work/linux-x64"; done
touch "$work"/linux-x64/{LICENSE,THIRD-PARTY-NOTICES.txt,sbom.cdx.json}
build "tenet:$version" packaging/docker/Dockerfile "$work"

# build_release COMMIT FOLDER: its chart and its image.
# The released member runs on this machine's .NET. A chart's scripts get today's native tools, because they start one for each step.
build_release() {
  local dotnet built
  mkdir "$work/$2"
  git archive "$1" packaging/helm | tar -x -C "$work/$2"
  "$helm" package "$work/$2/packaging/helm/tenet" --app-version "$1" --destination "$out/$2" >/dev/null
  dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
  built=$(eng/get-released.sh "$1")
  build "tenet:$1" - "$built" --layers=false --build-context "dotnet=$dotnet" <<END
FROM tenet:$version
COPY --from=dotnet host /usr/share/dotnet/host
COPY --from=dotnet shared /usr/share/dotnet/shared
COPY tenet /usr/local/bin
ENV DOTNET_TieredPGO=0
END
}

build_release "$(grep '^[0-9a-f]' eng/releases.txt | tail -n 1)" released
# The last release whose chart rendered its Secrets and had the Job tenet-setup. The manual has rules for an upgrade from it.
build_release 273d2921 earlier

# Its entry point lets it serve as the sandbox of each pod too.
build etcd:3.5 - "${TENET_ETCD_DIR:-$HOME/.cache/tenet-etcd}/sid" --layers=false <<END
FROM tenet-base
COPY etcd etcdctl /usr/local/bin/
ENTRYPOINT ["sleep", "infinity"]
END
rm -rf "$work"

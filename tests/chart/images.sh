#!/usr/bin/env bash
# usage: images.sh DIRECTORY
# Puts the charts and the images of the stories there. Today's are those of the release in TENET_RELEASE, if that is set.
set -euo pipefail
cd "$(dirname "$0")/../.."
out=$1 released=273d2921
work=$out/building
helm=$HOME/.cache/tenet-release/bin/helm
mkdir -p "$work"/linux-x64 "$out"/{released,images}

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

# The released member runs on this machine's .NET. The old chart's scripts get today's native tools, because they start one for each step.
git archive $released packaging/helm | tar -x -C "$work"
"$helm" package "$work/packaging/helm/tenet" --app-version $released --destination "$out/released" >/dev/null
dotnet=$(dirname "$(realpath "$(command -v dotnet)")")
build "tenet:$released" - "$(eng/get-released.sh $released)" --layers=false --build-context "dotnet=$dotnet" <<END
FROM tenet:$version
COPY --from=dotnet host /usr/share/dotnet/host
COPY --from=dotnet shared /usr/share/dotnet/shared
COPY tenet /usr/local/bin
ENV DOTNET_TieredPGO=0
END

# Its entry point lets it serve as the sandbox of each pod too.
build etcd:3.5 - "${TENET_ETCD_DIR:-$HOME/.cache/tenet-etcd}/sid" --layers=false <<END
FROM tenet-base
COPY etcd etcdctl /usr/local/bin/
ENTRYPOINT ["sleep", "infinity"]
END
rm -rf "$work"

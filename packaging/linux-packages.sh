#!/usr/bin/env bash
# Makes the deb and the rpm from the folder of one platform. release.sh calls it.
#   usage: packaging/linux-packages.sh VERSION linux-x64|linux-arm64 RELEASE_DIR
set -euo pipefail
here=$(realpath "$(dirname "$0")")
out=$(realpath "$3")
from=$out/$2
# To both package managers, a tilde sorts before the release. rpm allows no hyphen.
version=${1/-/\~}
version=${version//-/.}
case $2 in
  linux-x64) debian=amd64 redhat=x86_64 ;;
  linux-arm64) debian=arm64 redhat=aarch64 ;;
esac
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
files=$work/files

install -D -t "$files/usr/bin" "$from"/{tenet,tenetctl,tenetutl}
install -D -m 0644 -t "$files/usr/lib/systemd/system" "$from"/{tenet.service,tenet-etcd.service}
install -D -m 0640 "$from/tenet.default" "$files/etc/default/tenet"
install -D -m 0644 -t "$files/usr/share/tenet" "$from"/{alerts.yaml,dashboard.json,LICENSE,THIRD-PARTY-NOTICES.txt,sbom.cdx.json}
install -D -m 0644 -t "$files/usr/share/doc/tenet" "$from"/README.md

# File names have no tilde, because hosts of releases replace it, and the checksums name the files.
rpmbuild --quiet -bb --target "$redhat-linux" --define "_topdir $work/rpm" --define "_dbpath $work/database" --define "_rpmdir $out" \
  --define "_rpmfilename tenet-$1.$redhat.rpm" --define "tenet_version $version" --define "tenet_files $files" "$here/rpm/tenet.spec" >/dev/null

ln -s ../../tenet/LICENSE "$files/usr/share/doc/tenet/copyright"
size=$(du -sk "$files" | cut -f1)
install -D -t "$files/DEBIAN" "$here"/deb/{postinst,prerm,postrm}
echo /etc/default/tenet >"$files/DEBIAN/conffiles"
sed "s/@VERSION@/$version/; s/@ARCHITECTURE@/$debian/; s/@SIZE@/$size/" "$here/deb/control" >"$files/DEBIAN/control"
# Every dpkg reads gzip.
dpkg-deb --root-owner-group -Zgzip -z6 --build "$files" "$out/tenet_$1_$debian.deb" >/dev/null

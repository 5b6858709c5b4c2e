# linux-packages.sh defines tenet_version and tenet_files. The programs go into the package as they are.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
%global _buildhost localhost
%global clamp_mtime_to_source_date_epoch 1
%global use_source_date_epoch_as_buildtime 1

Name: tenet
Version: %{tenet_version}
Release: 1
Summary: Replicated key-value store, compatible with etcd
License: Apache-2.0
AutoReqProv: no
Requires: glibc >= 2.28
Requires: (libssl.so.3()(64bit) or libssl.so.1.1()(64bit) or libssl.so.4()(64bit))
Requires(pre): /usr/sbin/useradd
Recommends: ca-certificates

%description
Tenet keeps configuration, locks and leader elections for other programs.
etcd's clients, tools, flags, data directories and peers work with it.
The package has the server, tenetctl, tenetutl, and two units for systemd.

%install
cp -a %{tenet_files}/. %{buildroot}

%pre
# The same user ID on all machines, if it is free, lets them share an archive in a directory.
add_user() { useradd --system --user-group --no-create-home --home-dir /var/lib/tenet --shell /usr/sbin/nologin "$@" tenet; }
getent passwd tenet >/dev/null || add_user --uid 2379 2>/dev/null || add_user

%post
# Nothing is started or restarted. A new member needs its settings first, and a cluster is upgraded one member at a time.
[ ! -d /run/systemd/system ] || systemctl daemon-reload

%preun
# The argument is the number of versions that stay installed.
[ "$1" = 0 ] && [ -d /run/systemd/system ] || exit 0
systemctl disable --now tenet.service tenet-etcd.service

%postun
[ ! -d /run/systemd/system ] || systemctl daemon-reload

%files
/usr/bin/tenet
/usr/bin/tenetctl
/usr/bin/tenetutl
/usr/lib/systemd/system/tenet.service
/usr/lib/systemd/system/tenet-etcd.service
/usr/share/tenet
/usr/share/doc/tenet
%config(noreplace) /etc/default/tenet

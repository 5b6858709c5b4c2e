#!/usr/bin/env bash
# Runs ./dev run and ./dev ctl in a fresh copy of the sources, with less than a stock Mac has: a POSIX shell and the SDK.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)
member=
trap '[[ -z $member ]] || { kill -KILL $member; wait $member || true; } 2>/dev/null; rm -rf "$work"' EXIT
fail() { echo "FAILED: $*" >&2; exit 1; }

mkdir "$work/bin" "$work/tenet"
git ls-files -z --cached --others --exclude-standard | tar -c --null --ignore-failed-read -T - | tar -x -C "$work/tenet"
ln -s "$(command -v dash)" "$work/bin/sh"
ln -s "$(command -v dotnet)" "$work/bin"
cd "$work"

# A server of the build that already runs would have this machine's PATH.
dev=(env "PATH=$work/bin" MSBUILDDISABLENODEREUSE=1 UseSharedCompilation=false sh tenet/dev)
"${dev[@]}" run --listen-client-urls unix://client:0 --advertise-client-urls unix://client:0 --listen-peer-urls unix://peer:0 &>member.log &
member=$!
until grep -q 'ready to serve client requests' member.log; do
  kill -0 $member || { member=; fail "the member has ended: $(cat member.log)"; }
  sleep 1
done
"${dev[@]}" ctl --endpoints unix://client:0 put greeting 'hello, Mac'
[[ $("${dev[@]}" ctl --endpoints unix://client:0 get greeting --print-value-only) == 'hello, Mac' ]] || fail "the value is not read back"
[[ -e default.etcd/member/snap/db ]] || fail "the member's data is not in the caller's directory"

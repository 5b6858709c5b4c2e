#!/usr/bin/env bash
# Uses the three programs of a release on a platform where the tests do not run. Needs bash 3.2, curl and openssl. Every step runs, and each failure is named.
#   usage: eng/smoke.sh DIRECTORY [LAUNCHER...]      (on Linux, wine runs the programs for Windows, and qemu-aarch64 those for ARM)
set -uo pipefail
programs=$(cd "${1:?usage: eng/smoke.sh DIRECTORY [LAUNCHER...]}" && pwd) || exit 2
# bash 3.2 takes an empty array for an unset one.
launcher=(env "${@:2}")
extension=
[[ ! -e $programs/tenet.exe ]] || extension=.exe
work=$(mktemp -d)
cd "$work" || exit 2
pids=()
trap 'kill -9 ${pids[@]+"${pids[@]}"} 2>/dev/null; wait 2>/dev/null; cd /; rm -rf "$work"' EXIT

mkdir archive
case ${2:-}$extension in
  wine.exe) archive=file:///Z:$work/archive ;;
  .exe) archive=file:///$(cygpath -m "$work/archive") ;;
  *) archive=file://$work/archive ;;
esac
cluster=m1=http://127.0.0.1:21380,m2=http://127.0.0.1:22380,m3=http://127.0.0.1:23380

run() { "${launcher[@]}" "$programs/$1$extension" "${@:2}"; }
# ctl NUMBER ARGUMENTS: calls that member.
ctl() { run tenetctl --endpoints "127.0.0.1:2${1}379" --dial-timeout 20s --command-timeout 60s "${@:2}"; }
says() { [[ $("${@:2}" | tr -d '\r') == *"$1"* ]]; }
has() { says "$3" ctl "$1" get "$2" --print-value-only; }
eventually() { for _ in {1..60}; do "$@" && return; sleep 1; done; return 1; }
is_ready() { curl -fs --noproxy '*' --max-time 5 "http://127.0.0.1:2${1}381/readyz" >/dev/null; }

# start NUMBER FLAGS
start() {
  "${launcher[@]}" "$programs/tenet$extension" --name "m$1" --data-dir "m$1" --listen-metrics-urls "http://127.0.0.1:2${1}381" \
    --listen-client-urls "http://127.0.0.1:2${1}379" --advertise-client-urls "http://127.0.0.1:2${1}379" \
    --listen-peer-urls "http://127.0.0.1:2${1}380" --initial-advertise-peer-urls "http://127.0.0.1:2${1}380" \
    --initial-cluster "m$1=http://127.0.0.1:2${1}380" "${@:2}" >>"m$1.log" 2>&1 </dev/null &
  pids[$1]=$!
}
join() { start "$1" --initial-cluster "$cluster" --backup-url "$archive" --backup-interval 1s --snapshot-count 20 --snapshot-catchup-entries 5; }
crash() { kill -9 "${pids[$1]}" && { wait "${pids[$1]}" 2>/dev/null || true; }; }
fill() { for i in {1..30}; do curl -fs --noproxy '*' "http://127.0.0.1:21379/v3/kv/put" -d @large.json -o "put-$i" || return; done; }
printf '{"key":"bGFyZ2U=","value":"%s"}' "$(openssl rand -base64 600000 | tr -d '\r\n')" >large.json

versions() { says 'Tenet Version' run tenet --version && says 'Tenet Version' run tenetctl --version && says 'Tenet Version' run tenetutl --version; }
three_members_serve() { join 1 && join 2 && join 3 && eventually is_ready 1 && eventually is_ready 2 && eventually is_ready 3 && ctl 1 put key first && has 3 key first; }
a_lease_expires() { ctl 2 put leased there --lease "$(ctl 2 lease grant 10 | cut -d' ' -f2)" && eventually says '"Count" : 0' ctl 2 get leased -w fields; }
the_console_and_metrics_answer() {
  says '<title>Tenet' curl -fs --compressed --noproxy '*' -H 'Accept: text/html' http://127.0.0.1:21379/ && says tenet_build_info curl -fs --noproxy '*' http://127.0.0.1:21381/metrics
}
a_killed_member_catches_up_by_snapshot() { crash 3 && eventually ctl 1 put key second && fill && join 3 && eventually is_ready 3 && has 3 key second; }
compaction_and_defragmentation() { ctl 1 compaction now --physical && ctl 1 defrag && ctl 3 defrag && has 1 key second; }
a_snapshot_is_restored() {
  ctl 1 snapshot save all.db && run tenetutl snapshot restore all.db --data-dir m4 && start 4 && eventually is_ready 4 && has 4 key second && crash 4
}
the_archive_is_restored() {
  eventually ctl 1 backup status && eventually says second run tenetutl backup get key --backup-url "$archive" &&
    run tenetutl backup restore --backup-url "$archive" --data-dir m5 && start 5 && eventually is_ready 5 && has 5 key second && crash 5
}
all_members_survive_a_kill() { crash 1 && crash 2 && crash 3 && run tenetutl doctor m1 && join 1 && join 2 && join 3 && eventually is_ready 2 && has 2 key second; }
a_lost_database_heals() { crash 3 && eventually rm m3/member/snap/db && join 3 && eventually is_ready 3 && has 3 key second; }
users_log_in() {
  ctl 1 user add root:secret && ctl 1 user grant-role root root && ctl 1 auth enable && ! ctl 1 get key && says second ctl 2 --user root:secret get key
}
tls_with_client_certificates() {
  printf '[req]\ndistinguished_name=dn\nx509_extensions=x\nprompt=no\n[dn]\nCN=root\n[x]\nbasicConstraints=CA:TRUE\nsubjectAltName=IP:127.0.0.1\n' >tls.cnf
  local tls=(--cacert tls.crt --cert tls.crt --key tls.key)
  openssl req -x509 -config tls.cnf -newkey rsa:2048 -sha256 -nodes -days 1 -keyout tls.key -out tls.crt &&
    start 6 --listen-client-urls https://127.0.0.1:26379 --advertise-client-urls https://127.0.0.1:26379 --cert-file tls.crt --key-file tls.key \
      --trusted-ca-file tls.crt --client-cert-auth &&
    eventually is_ready 6 && ctl 6 "${tls[@]}" put key third && says third ctl 6 "${tls[@]}" get key
}
# Some of a member's work, such as the scrub, begins only a minute after its start. So one member runs beside all steps.
a_member_starts_alone() { start 7 && eventually is_ready 7 && ctl 7 put key early && serves_since=$SECONDS; }
it_still_serves_after_a_minute() {
  [[ -n ${serves_since:-} ]] || return
  while ((SECONDS < serves_since + 70)); do is_ready 7 && sleep 1 || return; done
  has 7 key early && ctl 7 put key late
}

status=0
for step in versions a_member_starts_alone three_members_serve a_lease_expires the_console_and_metrics_answer a_killed_member_catches_up_by_snapshot \
  compaction_and_defragmentation a_snapshot_is_restored the_archive_is_restored all_members_survive_a_kill a_lost_database_heals users_log_in \
  tls_with_client_certificates it_still_serves_after_a_minute; do
  if "$step" >step.log 2>&1; then
    echo "ok      ${step//_/ }"
  else
    status=1
    echo "FAILED  ${step//_/ }"
    tail -n 4 step.log m*.log | cut -c1-600
  fi
done
exit $status

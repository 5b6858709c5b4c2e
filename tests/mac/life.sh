#!/usr/bin/env bash
# Some minutes of a member with an archive: all that opens a file which the member has locked. run.sh starts it, with ports of its own.
#   usage: tests/mac/life.sh DIRECTORY
set -euo pipefail
PATH=${1:?usage: tests/mac/life.sh DIRECTORY}:$PATH
cd "$(mktemp -d)"
mkdir archive
archive=(--backup-url "file://$PWD/archive")
flags=(--data-dir data "${archive[@]}" --backup-interval 1s --snapshot-count 10 --snapshot-catchup-entries 5 --max-wals 1 --audit-log audit.log)
# A member begins its first scrub after a minute.
scrubbed_after=80

fail() { echo "FAILED: $*"; tail -n 15 member.log | cut -c1-600; exit 1; }
step() { "${@:2}" >step.log 2>&1 || fail "$1: $(tail -n 5 step.log | cut -c1-600)"; printf 'ok %4d s  %s\n' $SECONDS "$1"; }
ctl() { tenetctl --dial-timeout 20s --command-timeout 60s "$@"; }
get() { curl -fs --noproxy '*' --max-time 60 "http://127.0.0.1:2379$1" "${@:2}"; }
put() { printf '{"key":"%s","value":"%s"}' "$(printf %s "$1" | base64)" "$(base64 -w0)" | get /v3/kv/put -d @- -o /dev/null; }
is_above_zero() { get /metrics | awk -v name="$1" '$1 == name && $2 > 0 { found = 1 } END { exit !found }'; }

eventually() {
  local end=$((SECONDS + 150))
  until "$@"; do
    kill -0 "$member" && ((SECONDS < end)) || return 1
    sleep 1
  done
}

start() {
  tenet "$@" >>member.log 2>&1 </dev/null &
  member=$!
  eventually get /readyz
}

# stop SIGNAL
stop() { kill "-$1" "$member" && { wait "$member" || (($? == 128 + $(kill -l "$1"))); }; }

write_past_the_scrub() {
  local end=$((SECONDS + scrubbed_after))
  while ((SECONDS < end)); do
    echo $SECONDS | put "second/$SECONDS" || return
    sleep 0.5
  done
}

fill_a_log_file() { for _ in {1..80}; do head -c 1000000 /dev/urandom | put large || return; done; }
shrink() { ctl compaction now --physical && ctl defrag; }
is_locked_out() {
  timeout 60 tenet --data-dir data --listen-client-urls http://127.0.0.1:3379 --advertise-client-urls http://127.0.0.1:3379 --listen-peer-urls http://127.0.0.1:3380 &>second.log
  (($? == 1)) && grep 'locked by another process' second.log || { cat second.log; return 1; }
}
archive_has() { [[ $(tenetutl backup get "$1" "${archive[@]}") == *"$2"* ]]; }
has_all_keys() { ctl get '' --prefix >found && cmp keys found; }
commits_damage() { eventually grep -q undamaged restored/member/snap/db && overwrite "$(grep -abo undamaged restored/member/snap/db | cut -d: -f1)"; }
overwrite() { for offset in $1; do printf X | dd of=restored/member/snap/db bs=1 seek="$offset" conv=notrunc || return; done; }

step 'a member starts' start "${flags[@]}"
step 'it takes writes until its scrub has run' write_past_the_scrub
step 'a second member on its files is refused' is_locked_out
first_log=$(echo data/member/wal/*.wal)
step 'it fills a file of the log' fill_a_log_file
step 'it compacts and defragments' shrink
step 'it deletes that file' eventually test ! -e "$first_log"
step 'it copies its database to the archive' ctl backup now
step 'it tests a restore' eventually is_above_zero tenet_archive_last_proof_timestamp_seconds
step 'it takes another write' put last <<<undamaged
step 'the archive gets it from the log' eventually archive_has last undamaged
step 'the archive is sound' tenetutl backup verify "${archive[@]}"
step 'a snapshot is saved' ctl snapshot save all.db
step 'the snapshot is sound' tenetutl snapshot status all.db
step 'it has logged no error' test -z "$(grep -E '"level":"(error|fatal|panic)"' member.log)"
ctl get '' --prefix >keys
step 'it is killed' stop KILL
step 'it starts again' start "${flags[@]}"
step 'it has all keys' has_all_keys
step 'it stops' stop TERM
step 'its files are sound' tenetutl doctor data
step 'the archive is restored' tenetutl backup restore "${archive[@]}" --data-dir restored --initial-cluster-token restored
step 'the restored member starts' start --data-dir restored --self-heal=false
step 'it has all keys' has_all_keys
step 'a value changes on its disk' commits_damage
step 'its scrub finds that' eventually grep -q 'a part of the database is damaged, and reads of it fail' member.log

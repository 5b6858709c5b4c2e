#!/usr/bin/env bash
# usage: script.sh PROGRAMS SCRIPT
# Runs one script in an empty directory, and has the words that scripts use. It prints only its verdict.
set -eEuo pipefail
shopt -s inherit_errexit
script=$2 work=$(mktemp -d)
for program in tenet tenetctl tenetutl; do
  [[ -x $1/$program/$program ]] || { echo "$1/$program/$program is missing. Run: ./dev publish" >&2; exit 2; }
  PATH=$1/$program:$PATH
done
cd "$work"
exec 3>&1 &>output

# port N, url N, peer N: the addresses of member N, from 1 to 6. The tests in C# take their ports from 12000 on.
port() { echo $((11000 + $$ % 45 * 21 + 3 * $1)); }
url() { echo "http://127.0.0.1:$(port "$1")"; }
peer() { echo "http://127.0.0.1:$(($(port "$1") + 1))"; }

# is EXPECTED COMMAND and says TEXT COMMAND read standard output. exits CODE TEXT COMMAND reads standard error.
is() { local said; said=$("${@:2}") && [[ $said == "$1" ]] || { echo "${*:2} does not succeed with exactly '$1': $said" >&2; return 1; }; }
says() { local said; said=$("${@:2}") && [[ $said == *"$1"* ]] || { echo "${*:2} does not succeed with '$1': $said" >&2; return 1; }; }
exits() {
  local said code=0
  said=$("${@:3}" 2>&1 >/dev/null) || code=$?
  [[ $code == "$1" && $said == *"$2"* ]] || { echo "${*:3} exits with $code, and must with $1 and '$2': $said" >&2; return 1; }
}

eventually() {
  local end=$((SECONDS + 60))
  while ((SECONDS < end)); do
    "$@" &>attempt && return
    sleep 0.2
  done
  "$@"
}

# json PATH COMMAND: one field of its JSON, such as kvs.0.version.
json() {
  "${@:2}" -w json | python3 -c '
import json, sys
value = json.load(sys.stdin)
for name in sys.argv[1].split("."):
    value = value[int(name) if name.isdigit() else name]
print(value)' "$1"
}

# at N COMMAND: against that member instead of the first.
at() { ETCDCTL_ENDPOINTS=$(url "$1") "${@:2}"; }
value() { tenetctl get --print-value-only "$@"; }
revision() { json header.revision tenetctl get any; }
id_of() { tenetctl member list | grep ", $1," | cut -d, -f1; }

# start NAME COMMAND: in the background, with its output in NAME.log.
declare -A started
start() { "${@:2}" &>"$1.log" 3>&- & started[$1]=$!; }
stop() { kill "${started[$1]}" || true; wait "${started[$1]}" || true; }

# identity N: the flags that a restore for that member needs.
identity() { echo "--name=n$1 --data-dir=n$1 --initial-advertise-peer-urls=$(peer "$1") --initial-cluster=n$1=$(peer "$1")"; }

# member N [FLAGS]: starts it, and waits until it serves.
member() {
  # shellcheck disable=SC2046
  start "n$1" tenet $(identity "$1") --listen-peer-urls "$(peer "$1")" --listen-client-urls "$(url "$1")" --advertise-client-urls "$(url "$1")" "${@:2}"
  eventually grep -q 'ready to serve client requests' "n$1.log"
}

finish() {
  set +e
  trap - ERR
  if [[ -n ${has_ended:-} ]]; then
    echo "passed ${script##*/released/} in $SECONDS s" >&3
  else
    { echo "FAILED ${script##*/released/}"; tail -v -n 2 ./*.log; tail -v -n 20 output; } | cut -c1-400 >&3
  fi
  jobs -p | xargs -r kill -KILL
  wait
  rm -rf "$work"
}

trap '((BASH_SUBSHELL > 0)) || echo "failed: $BASH_COMMAND, called from the lines $LINENO ${BASH_LINENO[*]}"' ERR
trap finish EXIT
ETCDCTL_ENDPOINTS=$(url 1)
export ETCDCTL_ENDPOINTS ETCDCTL_DIAL_TIMEOUT=60s ETCDCTL_COMMAND_TIMEOUT=60s TENET_DIR=$work/machine
# shellcheck source=/dev/null
source "$script"
has_ended=yes

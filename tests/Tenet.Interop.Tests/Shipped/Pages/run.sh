#!/usr/bin/env bash
# Runs the story beside this file (PageTests.cs). It is process 1 of its own namespace, so it sees only its own processes, and they end with it.
set -eE
story=$(dirname "$0")
mkdir "$story/home"
cd "$story/home"
PATH=$PATH:/programs
trap '((BASH_SUBSHELL > 0)) || { echo "failed: $BASH_COMMAND (${BASH_SOURCE[0]##*/}, line $LINENO)"; tail -n 4 ./*.log out | cut -c1-400; }' ERR

# page HEADING [NUMBER]: runs a block of the page.
page() {
  # shellcheck source=/dev/null
  source "$story/$1.${2:-1}"
}

# at_terminal page HEADING: for commands that ask. The answer is yes.
at_terminal() { echo y | script --quiet --return --command "bash -e '$story/$2.1'" /dev/null; }

eventually() {
  local end=$((SECONDS + 60))
  while ((SECONDS < end)); do
    "$@" &>out && return
    sleep 0.2
  done
  "$@"
}

# says TEXT COMMAND
says() { [[ $("${@:2}") == *"$1"* ]]; }

serves() { eventually tenetctl --endpoints "${1:-127.0.0.1:2379}" endpoint health; }

member() {
  tenet "$@" &>>member.log &
  serves 127.0.0.1:2379
}

stop_members() {
  pkill -x tenet
  eventually eval '! pgrep -x --runstates R,S,D tenet'
}

# member_at NUMBER FLAGS: at 10.0.0.NUMBER, as in the examples.
member_at() {
  tenet --name "n$1" --data-dir "n$1" --listen-peer-urls "http://10.0.0.$1:2380" --initial-advertise-peer-urls "http://10.0.0.$1:2380" \
    --listen-client-urls "http://10.0.0.$1:2379" --advertise-client-urls "http://10.0.0.$1:2379" \
    --initial-cluster n1=http://10.0.0.1:2380,n2=http://10.0.0.2:2380,n3=http://10.0.0.3:2380 "${@:2}" &>>"n$1.log" &
}

# clock TIME: programs that start from now on have a clock that shows this time now.
clock() {
  unset FAKETIME LD_PRELOAD
  FAKETIME=$(printf '%+d' $(($(date -d "$1" +%s) - $(date +%s))))
  LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketimeMT.so.1)
  export FAKETIME LD_PRELOAD FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0
}

# shellcheck source=/dev/null
source "$story/story.sh"

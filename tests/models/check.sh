#!/usr/bin/env bash
# Checks a model with Spin for each line of cases.txt.
#   check.sh [--trace] [PATTERN]   only the cases whose MODEL/NAME matches; --trace prints the steps that lead to each finding
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
trace=
[[ ${1:-} != --trace ]] || { trace=yes; shift; }
pattern=${1:-.}
command -v spin >/dev/null || { echo "Spin is missing. Run ./dev tools spin." >&2; exit 1; }

# The parameters of each model. README.md explains them.
declare -A defaults
define() { defaults[$1]=${*:2}; }
define floor MEMBERS=3 TERMS=3 CAMPAIGNS=2 CANDIDATES=ALL WRITES=1 FIRST=ALL SECOND=ALL HEARD=ALL \
  {EMPTY,IN_ORDER,ADD,REMOVE,LATE,RETAKE,WITNESS,OLD_WITNESS,ASK_PENDING,EXCUSE_NO_COPY,EXCUSE_REMOVED}"=0" \
  {ONLY_WITHHOLD_VOTE,ASK_FEW,ANY_ORDER,IGNORE_PENDING,COUNT_IN_UNION,HEAR_REMOVED,TRUST_HEARTBEATS}"=0" \
  {SPARE_ANY,SPARE_IN_ODD,SPARE_IN_TWO_LISTS,SPARE_IN_SAME_TERM,IMMORTAL_VOTES,STALE_HEARTBEAT,HIDDEN_CHANGE}"=0" \
  {UNNOTICED,KEEPER,LEARNER,KEEPER_LEAVES,ONE_QUESTION,VOTE_AT_ONCE,VOTE_FOR_ITSELF,HEED_LEARNERS,KEEP_EVIDENCE}"=0"
define proposals TERMS=2 CALLS=2 SENDS=3 RECEIPTS=1 \
  {OLD,RESTART,SNAPSHOT,CANCEL,DOUBLE_PLAIN}"=0" \
  {PASS_ON,TAKE_ANY_NUMBER,FENCE_NOT_TAKEN,ANY_RECEIPT_TERM,ANY_RECEIPT_NUMBER,DEAD_AT_RECEIPT,DEAD_AT_ELECTION}"=0" \
  {IGNORE_SNAPSHOT,ONLY_LATER_SNAPSHOT,REPEAT_PLAIN,REPEAT_CANCELLED,KEEP_COUNTER}"=0"
define ids ATTEMPTS=2 LENGTH=4 {AUTH,RESTORE,TWO_USERS}"=0" \
  {IGNORE_HORIZON,KEEP_HORIZON,KEEP_HORIZON_AT_SWITCH,EARLY_USER,SKIP_REPLAYED,IGNORE_HISTORY,IGNORE_USER,LOOK_ONCE,LOOK_AFTER_SNAPSHOT}"=0" \
  {IGNORE_TABLE,IGNORE_UNAPPLIED,IGNORE_CHECKED,PLAIN_TO_OLD,REPEAT_AT_ONCE,IGNORE_AHEAD}"=0"
define reads MEMBERS=3 TERMS=2 CAMPAIGNS=1 CANDIDATES=ALL READERS=ALL {LEARNER,ADD,REMOVE,JOINT,FORGETS,UNNOTICED,ALWAYS_ROUND}"=0" \
  {TAKE_LATER_TERM,ANY_TWO,IGNORE_JOINT,IGNORE_COMMIT,SHARE_REQUEST,TAKE_EARLIER_TERM,ANY_FOLLOWER,IGNORE_PENDING,IGNORE_FLOOR}"=0"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
cp "$here"/*.pml .

# write_case MODEL EXPECTED SETTING...
write_case() {
  local setting known
  [[ -v defaults[$1] ]] || { echo "cases.txt: unknown model $1" >&2; return 1; }
  read -r -a known <<<"${defaults[$1]}"
  echo "#define EXPECT $2"
  for setting in "${known[@]}" "${@:3}"; do
    [[ $setting == *=* ]] || setting+="=1"
    [[ " ${known[*]}" == *" ${setting%=*}="* ]] || { echo "cases.txt: unknown parameter ${setting%=*}" >&2; return 1; }
    printf '#undef %s\n#define %s (%s)\n' "${setting%=*}" "${setting%=*}" "${setting#*=}"
  done
  echo "#include \"$1.pml\""
}

# search EXPECTED: a search that stops at a finding is too short to repay the optimizer.
search() {
  local optimize=-O0
  [[ $1 != SAFE ]] || optimize=-O1
  # -o2 keeps variables that a case only writes, and -b makes the depth limit an error.
  spin -o2 -a case.pml && gcc "$optimize" -w -DSAFETY -DNOREDUCE -DNOFAIR -DNOCOMP -DMEMLIM=2000 -o pan pan.c && ./pan -b -n -w23 -m10000
}

# as_expected EXPECTED: the verifier exits with 0 and counts no error when it runs out of memory, so only its words can tell.
as_expected() {
  if [[ $1 == SAFE ]]; then
    grep -q 'errors: 0$' output && ! grep -qE 'Search not completed|too small|out of memory|MEMLIM|Interrupted' output
  else
    grep -qE '^pan:1: assertion violated +!\(sought\)' output
  fi
}

ran=0 failed=0
while read -r -a fields; do
  name=${fields[0]:-#}
  [[ $name != \#* && "${fields[1]}/$name" =~ $pattern ]] || continue
  expected=${fields[2]} began=$SECONDS verdict=ok
  rm -f case.pml.trail
  write_case "${fields[@]:1}" >case.pml
  { search "$expected" >output 2>&1 </dev/null && as_expected "$expected"; } || verdict=FAILED
  printf '%-6s %-36s %-13s %9s states %3d s\n' "$verdict" "$name" "$expected" "$(awk '/states, stored/ { print $1 }' output)" $((SECONDS - began))
  ran=$((ran + 1))
  [[ $verdict == ok ]] || { failed=$((failed + 1)); cat output; }
  if [[ -f case.pml.trail && ( -n $trace || $verdict != ok ) ]]; then
    ./pan -S | grep '^> ' || true
  fi
done <"$here/cases.txt"

((ran > 0)) || { echo "No case matches $pattern. The names are in cases.txt." >&2; exit 1; }
echo "$ran cases, $failed failed"
((failed == 0))

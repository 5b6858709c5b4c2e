#!/usr/bin/env bash
# usage: story.sh STORY[-helm|-apply]
# Runs one story in a namespace of that name, and has the words that stories use. It prints only its verdict.
set -eEuo pipefail
shopt -s inherit_errexit
here=$(dirname "$(realpath "$0")")
space=$1 installer=helm manual=docs/operations/kubernetes.md
[[ $space != *-apply ]] || installer=apply
exec 3>&1 &>"$RESULTS/$space.log"
# The StatefulSet that the words below are about.
set=tenet

step() { echo "== $(date +%T), $SECONDS s: $*"; }
k() { kubectl --namespace "$space" "$@"; }
ctl() { k exec "$set-0" -- tenetctl --dial-timeout 20s --command-timeout 20s "$@"; }

# is EXPECTED COMMAND, says TEXT COMMAND, refuses TEXT COMMAND
is() { local said; said=$("${@:2}") && [[ $said == "$1" ]] || { echo "${*:2} gives '$said', not '$1'" >&2; return 1; }; }
says() { local said; said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "${*:2} does not say '$1': $(tail -5 <<<"$said")" >&2; return 1; }; }
refuses() { local said; ! said=$("${@:2}" 2>&1) && [[ $said == *"$1"* ]] || { echo "${*:2} does not fail with '$1': $said" >&2; return 1; }; }

eventually() {
  local end=$((SECONDS + 180))
  while ((SECONDS < end)); do
    "$@" &>attempt && return
    sleep 3
  done
  "$@"
}

# block LANGUAGE HEADING [NUMBER]: prints a block of the manual, for this namespace.
block() {
  awk -v fence='```'"$1" -v heading="$2" -v number="${3:-1}" '
    prints && /^```/ { exit }
    prints
    /^#+ / { sub(/^#+ /, ""); within = $0 == heading }
    within && $0 == fence && --number == 0 { prints = 1 }
    END { exit !prints }' "$here/../../$manual" | sed "s/--namespace tenet/--namespace $space/; s/\.tenet\.svc/.$space.svc/"
}

# page HEADING [NUMBER [FLAGS]]: runs a block of commands, with more flags for the last.
page() {
  local commands
  commands=$(block sh "$1" "${2:-1}")
  eval "$commands"' "${@:3}"'
}

# With the installer `apply`, Helm only renders.
helm() {
  case $installer-$1 in
    apply-install | apply-upgrade)
      command helm template "${@:2}" >manifests.yaml && k apply --validate=false --filename manifests.yaml || return
      [[ " $* " != *' --wait '* ]] || rolled_out ;;
    apply-uninstall) kubectl delete --ignore-not-found --filename manifests.yaml ;;
    *) command helm "$@" ;;
  esac
}

# deploy FLAGS: installs or upgrades, and does not wait for the pods.
deploy() {
  local flags=()
  [[ $installer == apply ]] || flags=(--install)
  helm upgrade tenet ./tenet-*.tgz --namespace "$space" --values values.yaml "${flags[@]}" "$@"
}

rolled_out() { k rollout status "statefulset/$set" --timeout 8m; }

# values HEADING: writes the manual's values, for a small and busy node.
values() { { block yaml "$1" && echo "$small"; } >values.yaml; }
small='oneMemberPerNode: false
extraArgs: [--heartbeat-interval=300, --election-timeout=3000]
resources: {requests: {cpu: 25m, memory: 32Mi}, limits: {memory: 1Gi}}'

claim() {
  k create --filename - <<END
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: $1}
spec: {accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}
END
}

# Use this after `delete pod --wait=false`. kubectl's own wait hangs if the StatefulSet replaces the pod between two of its reads (kubernetes#135562).
deleted_pods_are_gone() { eventually is '' k get pods -o jsonpath='{.items[*].metadata.deletionTimestamp}'; }

# lose NUMBER...: these pods and their volumes.
lose() {
  k delete pvc "${@/#/data-$set-}" --wait=false
  k delete pod "${@/#/$set-}" --wait=false
  deleted_pods_are_gone
}

has_voters() { ctl member list | awk -v count="$1" '{ print } /, started, .*false$/ { voters++ } END { exit !(NR == count && voters == count) }'; }
voters() { eventually has_voters "$1" && eventually is "$1 $1" k get statefulset "$set" -o jsonpath='{.status.replicas} {.status.readyReplicas}'; }
value() { ctl get --print-value-only "$1"; }
cluster_id() { k get configmap "$set-founded" -o jsonpath='{.data.cluster}'; }
address() { k get pod "$set-${1:-0}" -o jsonpath='{.status.podIP}' | sed 's/.*:.*/[&]/'; }
# The list of the users' certificates follows from the rest, and earlier charts lack it.
secrets() { k get secrets --selector app.kubernetes.io/name=tenet -o jsonpath='{.items[*].metadata.uid} {.items[*].data}' | sed 's/,"users\.crt":"[^"]*"//' | sha256sum; }
secret() { k get secret "$1" -o "jsonpath={.data.${2//./\\.}}" | base64 -d; }

# Changes when one of these pods, or its container, starts again.
runs() { k get pods "${@/#/$set-}" --no-headers -o 'custom-columns=:.metadata.uid,:.status.containerStatuses[0].restartCount'; }

# waits TEXT NUMBER...: these pods say so, and are not ready.
waits() {
  local number
  for number in "${@:2}"; do
    eventually says "$1" k logs "$set-$number"
    # A member that waits to be replaced reopens its ports from time to time.
    eventually refuses 503 command curl --fail --silent --show-error "http://$(address "$number"):2381/readyz"
  done
}

# log_in USER: takes the files of that user, as an application would.
log_in() { for file in ca.crt tls.crt tls.key; do secret "$set-user-$1" $file >$file; done; }

# There is no kube-proxy, so every name leads to the first pod.
curl() { command curl --silent --show-error --max-time 20 --connect-to "::$(address):" "$@"; }
has_upkeep() { for pod in 0 1 2; do says "tenet_upkeep_enabled $1" command curl --silent --max-time 20 "http://$(address $pod):2381/metrics"; done; }
put_json() { curl --cacert ca.crt --cert tls.crt --key tls.key "https://${2:-$set.$space.svc}:2379/v3/kv/put" -d "{\"key\": \"$(printf %s "$1" | base64)\"}"; }

start_writer() {
  : >written
  nice --adjustment -15 "$here/writer.py" "$space" "$set" >written &
  writer=$!
  eventually test -s written
}

# stop_writer WHAT [SECONDS]: no acknowledged write may be missing, and no gap between two may be longer.
stop_writer() {
  local gap
  eventually awk -v before="$(wc -l <written)" 'END { exit NR <= before }' written
  kill "$writer"
  wait "$writer" || true
  gap=$(sort -k2,2n written | tail -1 | cut -d' ' -f2)
  echo "$space, $1: $(wc -l <written) writes, the longest gap $gap s" | tee -a "$RESULTS/summary"
  has_written
  [[ -z ${2:-} ]] || awk "BEGIN { exit $gap > $2 }"
}

has_written() {
  ctl get /shop/ --prefix --keys-only | sort >stored
  is '' comm -13 stored <(cut -d' ' -f1 written | sort)
}

finish() {
  set +e
  trap - ERR
  jobs -p | xargs -r kill
  if [[ -n ${has_ended:-} ]]; then
    echo "passed $space in $SECONDS s" >&3
  else
    { echo "FAILED $space after $SECONDS s"; tail -12 "$RESULTS/$space.log" | cut -c1-500; } >&3
    k get pods,pvc,events
    tail -n 300 /var/log/pods/"$space"_*/*/*.log >"$RESULTS/$space.pods.log"
  fi
  k delete statefulsets --all --wait=false
}

trap '((BASH_SUBSHELL > 0)) || echo "failed: $BASH_COMMAND, called from the lines $LINENO ${BASH_LINENO[*]}"' ERR
trap finish EXIT
mkdir -p "$NODE/stories/$space"
cd "$NODE/stories/$space"
cp "$NODE"/../tenet-*.tgz .
kubectl create namespace "$space"
kubectl label namespace "$space" pod-security.kubernetes.io/enforce=restricted
claim backups
values Install
# shellcheck source=/dev/null
source "$here/stories/${space%%-*}.sh"
has_ended=yes

# shellcheck shell=bash
# Starts the member of this pod, with the arguments as its flags. It never changes the membership: the Jobs do that.
number=${POD##*-}
data=/var/lib/tenet/data
# Process 1 has no default action for a signal.
trap 'exit 0' TERM

is_founder() { ((number < 3)) && [[ -z ${RESTORE:-} ]]; }

# The first member becomes a cluster of one, so no two members can restore different states. The Job adds the others.
restore() {
  say "restoring from the archive"
  rm -rf "$data.restoring"
  tenetutl backup restore --backup-url="$ETCD_BACKUP_URL" --backup-key-file="$ETCD_BACKUP_KEY_FILE" ${RESTORE_TIME:+--to-time="$RESTORE_TIME"} \
    --bump-revision=1000000000 --mark-compacted --initial-cluster-token="restored-$(date +%s)" --name="$POD" \
    --initial-cluster="$POD=$(peer_url 0)" --initial-advertise-peer-urls="$(peer_url 0)" --data-dir="$data.restoring"
  rm -rf "$data"
  mv "$data.restoring" "$data"
  sync /var/lib/tenet
}

# Sets `state` and `numbers`, which count only for an empty directory. Fails while this pod has to wait.
find_place() {
  local list own
  state=existing numbers=$number
  # The first three are never removed by the chart. So with data they start at once, also when the whole cluster was down.
  if ((number < 3)) && [[ -d $data/member ]]; then return 0; fi

  if ! list=$(members 2>/dev/null); then
    [[ ! -d $data/member ]] || return 0
    is_founder && state=new numbers='0 1 2'
    return
  fi

  own=$(grep "^$number " <<<"$list") || return 1
  numbers=$(cut -d' ' -f1 <<<"$list")
  # A volume outlives a smaller cluster. A learner that has never started cannot own the data on it.
  if [[ $own == *' unstarted true' && -d $data/member ]]; then
    say "the volume has the data of a removed member; moving it to $data.removed"
    rm -rf "$data.removed"
    mv "$data" "$data.removed" || exit 1
  fi
}

if [[ -n ${RESTORE:-} && $number == 0 && ! -d $data/member ]] && ! members &>/dev/null; then restore; fi
until find_place; do
  say "waiting until the Job has added $POD to the cluster"
  sleep 2
done

initial=$(for each in $numbers; do echo "$NAME-$each=$(peer_url "$each")"; done | paste -sd,)
exec tenet --name="$POD" --data-dir="$data" --initial-cluster="$initial" --initial-cluster-state="$state" \
  --initial-advertise-peer-urls="$(peer_url "$number")" --advertise-client-urls="https://$POD.$DOMAIN:2379" "$@"

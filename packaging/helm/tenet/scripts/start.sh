# shellcheck shell=bash
# Starts the member of this pod, with the arguments as its flags. It never changes the membership: the Jobs do that.
number=${POD##*-}
data=/var/lib/tenet/data
# Process 1 has no default action for a signal.
trap 'exit 0' TERM

# Empty volumes without a quorum can also be a cluster that has lost them. Founding it again would give an empty cluster without users.
# So only the Job of `helm install` allows that: this name exists while its pod runs.
is_being_installed() { getent hosts "$FOUNDING" >/dev/null; }

archive() { tenetutl backup "$@" --backup-url="$ETCD_BACKUP_URL" --backup-key-file="$ETCD_BACKUP_KEY_FILE"; }

# The first member becomes a cluster of one, so no two members can restore different states. The Job adds the others.
# The token keeps two installations apart even if the first one never reached the archive.
restore() {
  say "restoring from the archive"
  rm -rf "$data.restoring"
  archive restore --to="${RESTORE_TIME:-latest}" --initial-cluster-token="restored-$(date +%s)" \
    --name="$POD" --initial-cluster="$POD=$(peer_url 0)" --initial-advertise-peer-urls="$(peer_url 0)" --data-dir="$data.restoring" || exit 1
  rm -rf "$data" && mv "$data.restoring" "$data" && sync /var/lib/tenet || exit 1
}

# For an empty volume while no cluster answers.
found() {
  if ! is_being_installed; then
    reason="the volume is empty and the cluster has no quorum. Bring back the other members, or restore the cluster"
  elif [[ -n ${RESTORE:-} ]]; then
    reason="$NAME-0 restores the cluster"
    ((number == 0)) && restore && return
  elif [[ -n ${ETCD_BACKUP_URL:-} ]] && archive list &>/dev/null; then
    reason="the archive has the history of a cluster. Install with restore.enabled=true, or with another archive"
  elif ((number < 3)); then
    state=new numbers='0 1 2'
    return
  fi
  return 1
}

# Sets `state` and `numbers`, which count only for an empty directory. Fails, with a `reason`, while this pod has to wait.
find_place() {
  local list own
  state=existing numbers=$number reason="the Job has not added $POD to the cluster yet"
  # The first three are never removed by the chart. So with data they start at once, also when the whole cluster was down.
  if ((number < 3)) && [[ -d $data/member ]]; then return 0; fi

  if ! list=$(members 2>/dev/null); then
    [[ -d $data/member ]] || found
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

until find_place; do
  say "waiting: $reason"
  sleep 2
done

initial=$(for each in $numbers; do echo "$NAME-$each=$(peer_url "$each")"; done | paste -sd,)
# Each installation has a certificate of its own, and so a cluster ID of its own. Volumes of two installations then cannot mix.
token=$(sha256sum </etc/tenet/peer/tls.crt | cut -c1-16)
exec tenet --name="$POD" --data-dir="$data" --initial-cluster-token="$token" --initial-cluster="$initial" --initial-cluster-state="$state" \
  --initial-advertise-peer-urls="$(peer_url "$number")" --advertise-client-urls="https://$POD.$DOMAIN:2379" "$@"

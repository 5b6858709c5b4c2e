# shellcheck shell=bash
# Makes the pods below the number REPLICAS the members, one change at a time. Each step reads the membership again, so it can be interrupted anywhere.

# Removes the highest member that is too many. Succeeds only when there is none.
shrink() {
  local list number id learner staying
  list=$(members) || return 1
  read -r number id _ learner < <(sort -rn <<<"$list")
  ((number >= REPLICAS)) || return 0
  # The cluster protects only its quorum. This keeps the smaller one able to lose a member, and a rolling update takes one.
  staying=$(for ((each = 0; each < REPLICAS; each++)); do echo "https://$NAME-$each.$DOMAIN:2379"; done | paste -sd,)
  if [[ $learner == true ]] || ETCDCTL_ENDPOINTS=$staying tenetctl endpoint health; then
    cluster member remove "$id"
  else
    say "$NAME-$number is removed when all members that stay are healthy"
  fi
  return 1
}

# Only the leader takes a promotion from a user that is named by a certificate. The ninth column of the status says who leads.
promote() {
  local leader
  leader=$(cluster endpoint status --cluster 2>/dev/null | sed -nE 's/^([^,]*)(, [^,]*){7}, true, .*/\1/p')
  ETCDCTL_ENDPOINTS=$leader tenetctl member promote "$1"
}

# grow NUMBER: adds that pod as a learner, or gives it its vote. Succeeds only when it votes.
grow() {
  local list id learner
  list=$(members) || return 1
  read -r _ id _ learner < <(grep "^$1 " <<<"$list")
  case $learner in
    false) return 0 ;;
    true) promote "$id" ;;
    *) cluster member add "$NAME-$1" --learner --peer-urls="$(peer_url "$1")" ;;
  esac
  return 1
}

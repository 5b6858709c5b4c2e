# shellcheck shell=bash
# Makes the users of the chart's values, and turns authentication on. Every step can be repeated.
# A user's role is helm:USER:HASH, with a hash of its permissions. So a changed role is complete before the old one goes.

# settle TEXT COMMAND: runs a command of tenetctl until it succeeds, or is refused with a text that means the same.
settle() {
  local done=$1 said
  shift
  until said=$(cluster "$@" 2>&1) || [[ $said == *"$done"* ]]; do
    say "$said"
    sleep 2
  done
}

# add_user NAME ROLE [ACCESS PREFIX]...
add_user() {
  local name=$1 role=$2
  shift 2
  settle 'already exists' role add "$role"
  while (($# > 0)); do
    again cluster role grant-permission --prefix -- "$role" "$1" "$2"
    shift 2
  done
  settle 'already exists' user add "$name" --no-password
  again cluster user grant-role "$name" "$role"
  wanted+=("$role")
}

# A certificate stays valid after its Secret is gone, so a user that left the values is deleted. Users that were made by hand stay.
delete_others() {
  local roles role name
  roles=$(again cluster role list)
  while IFS= read -r role; do
    [[ $role == helm:*:* && " ${wanted[*]} " != *" $role "* ]] || continue
    IFS=: read -r _ name _ <<<"$role"
    [[ " ${wanted[*]} " == *" helm:$name:"* ]] || settle 'not found' user delete "$name"
    settle 'not found' role delete "$role"
  done <<<"$roles"
}

wanted=()
add_user root root
again cluster auth enable

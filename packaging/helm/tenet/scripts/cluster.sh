# shellcheck shell=bash
# What the other scripts share. The chart puts it in front of each. NAME is that of the StatefulSet, and DOMAIN that of its pods.
set -euo pipefail

say() { echo "chart: $*" >&2; }

peer_url() { echo "https://$NAME-$1.$DOMAIN:2380"; }

# Calls the cluster as root, through the three members that every size of it has. Commands for users and roles have no deadline of their own.
cluster() { ETCDCTL_ENDPOINTS="https://$NAME-0.$DOMAIN:2379,https://$NAME-1.$DOMAIN:2379,https://$NAME-2.$DOMAIN:2379" timeout 15 tenetctl "$@"; }

# Prints a line for each member: its pod's number, its ID, started or unstarted, and true for a learner.
# The list is linearizable, so it fails without a quorum. Members that were added by hand are not among the lines.
members() {
  cluster member list | sed -nE "s|^([0-9a-f]+), (\w+), [^,]*, https://$NAME-([0-9]+)\.$DOMAIN:2380, .*, (\w+)\$|\3 \1 \2 \4|p"
}

# again COMMAND: repeats it until it succeeds. The Job's deadline ends the wait.
again() {
  until "$@"; do sleep 2; done
}

# shellcheck shell=bash
page 'Three members' &>n1.log &
member_at 2
member_at 3
serves 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379
export ETCDCTL_ENDPOINTS=10.0.0.3:2379
tenetctl put key kept

page 'Replace a member' &>replace.log &
replacing=$!
eventually grep ETCD_INITIAL_CLUSTER= replace.log
member_at 4 --initial-cluster-state existing --initial-cluster "$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p' replace.log)"
wait $replacing
ETCDCTL_ENDPOINTS=10.0.0.4:2379 says kept tenetctl get key

# A cluster changes its membership only after its members have been connected for five seconds.
eventually page 'Add a member'
added=$(grep ^ETCD_INITIAL_CLUSTER= out)
export "${added//\"/}"
rm -r /var/lib/tenet
page 'Add a member' 2 &>n5.log &
unset ETCD_INITIAL_CLUSTER
eventually page 'Add a member' 3
eventually page 'Remove a member'
test "$(tenetctl member list | cut -d, -f3,6 | sort | xargs)" = 'n3, false n4, false n5, false'
ETCDCTL_ENDPOINTS=10.0.0.5:2379 says kept tenetctl get key

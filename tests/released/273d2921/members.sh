# shellcheck shell=bash
# A cluster grows, replaces a member, shrinks, and lowers its version.
export ETCD_CLUSTER_VERSION=3.6
join() { member "$1" --initial-cluster-state existing --initial-cluster "$(sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p' "$2")"; }
member 1
tenetctl put greeting hello
for number in 2 3; do
  eventually eval "tenetctl member add n$number --learner --peer-urls $(peer $number) >added"
  join $number added
  eventually says ", n$number," tenetctl member list
  eventually tenetctl member promote "$(id_of n$number)"
done
tenetctl endpoint health --cluster
tenetctl move-leader "$(id_of n2)"
eventually at 2 says ', true, false,' tenetctl endpoint status

stop n3
# It waits for the dead member until the timeout.
start replace env -u ETCDCTL_DIAL_TIMEOUT ETCDCTL_COMMAND_TIMEOUT=10s tenetctl member replace n3 --name n4 --peer-urls "$(peer 4)"
replacing=$!
eventually grep -q ^ETCD_INITIAL_CLUSTER= replace.log
join 4 replace.log
wait $replacing
at 4 is hello value greeting
tenetctl member update "$(id_of n4)" --peer-urls "$(peer 4),$(peer 5)"
says "$(peer 5)" tenetctl member list
eventually tenetctl member remove "$(id_of n4)"
is 2 eval 'tenetctl member list | wc -l'

says success tenetctl downgrade validate 3.5
tenetctl downgrade enable 3.5
eventually is 3.5.0 json 0.Status.storageVersion tenetctl endpoint status
says success tenetctl downgrade cancel

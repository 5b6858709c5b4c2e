# shellcheck shell=bash disable=SC2034,SC2154
# A new release begins with etcd's snapshot, and grows.
# shellcheck source=tests/chart/bitnami/start.sh
source "$here/bitnami/start.sh" 3
before=$(present)
helm uninstall db --namespace "$space"
claim snapshots
k wait pvc/snapshots --for jsonpath='{.status.phase}'=Bound --timeout 2m
install --owner 1001 --mode 600 before.db "$NODE/volumes/$(k get pvc snapshots -o jsonpath='{.spec.volumeName}')"
set=tenet

step restore
page 'By a snapshot'
is "$before" present
(($(revision) > 1000000000))
step grow
page 'By a snapshot' 2
voters 3
is "$before" present

step kubectl scale removes no member
k scale statefulset tenet --replicas 2
k wait pod/tenet-2 --for delete --timeout 1m
has_voters 3

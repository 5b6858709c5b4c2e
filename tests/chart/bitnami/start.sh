# shellcheck shell=bash disable=SC2034,SC2154
# Starts that many members of real etcd in Bitnami's layout, with a password, a second user, a history and a lease.
manual=docs/bitnami.md set=db-etcd
values 'Before you begin'
helm install db "$here/bitnami" --namespace "$space" --wait --set "replicaCount=$1"

# as USER:PASSWORD ARGUMENTS: one client for both servers.
as() { "$TENET_PROGRAMS/tenetctl/tenetctl" --endpoints "$(address):2379" --dial-timeout 20s --command-timeout 20s --user "$@"; }
root=root:$(secret db-etcd etcd-root-password)

k exec db-etcd-0 -- bash -ec '
  etcdctl() { command etcdctl --command-timeout 30s "$@"; }
  for number in {1..10}; do etcdctl put /apisix/routes/$((number % 7)) $number; done
  etcdctl del /apisix/routes/3
  etcdctl put /leased yes --lease $(etcdctl lease grant 3600 | cut -d" " -f2)
  etcdctl role add routes
  etcdctl role grant-permission routes readwrite /apisix/ --prefix
  etcdctl user add apisix:its-own
  etcdctl user grant-role apisix routes
  etcdctl user add "$0"
  etcdctl user grant-role root root
  etcdctl auth enable' "$root" >/dev/null

revision() { as "$root" get / -w fields | sed -n 's/^"Revision" : //p'; }

# What a restore keeps.
present() {
  as "$root" get '' --prefix -w fields | grep -v 'ClusterID\|MemberID\|RaftTerm\|"Revision"' &&
    as "$root" lease list &&
    as "$root" user list &&
    as "$root" role get routes &&
    as apisix:its-own get /apisix/ --prefix &&
    refuses 'permission denied' as apisix:its-own get /leased
}

everything() { revision && present && as "$root" get '' --prefix --rev 5; }

before=$(everything)
[[ $before == *'"ModRevision" : 13'* ]]
page 'Before you begin'

# shellcheck shell=bash disable=SC2034,SC2154
# One lost volume heals. Two of three wait, whatever is synced, until a restore names the cluster.
page Install
voters 3
log_in shop
for round in 1 2; do
  step "one volume, round $round"
  ctl member list >members
  start_writer
  page 'A lost volume'
  deleted_pods_are_gone
  eventually says /shop/ k exec tenet-1 -- tenetctl get /shop/ --prefix --limit 1 --command-timeout 10s
  voters 3
  stop_writer "lost volume $round"
  is ' tenet-1' eval 'ctl member list | grep -vxFf members | cut -d, -f3'

  step "two volumes, round $round"
  before=$(cluster_id)
  lose 0 1
  deploy --set "users.new${round}[0].prefix=/new/,users.new${round}[0].access=read"
  waits 'has already been bootstrapped' 0 1
  is "$before" cluster_id

  step "restore, round $round"
  page Restore
  page 'While the release stays'
  eventually refuses gives is "$before" cluster_id
  voters 3
  has_written
done

step the request works only once
lose 0 1 2
waits 'does not name that cluster' 0

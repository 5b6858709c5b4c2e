# shellcheck shell=bash disable=SC2034,SC2154
# Five members keep their quorum when two volumes are lost at once, and heal.
# Their web proxy is down, which must not matter within the cluster.
echo 'extraEnv: [{name: HTTPS_PROXY, value: "http://127.0.0.1:9"}, {name: NO_PROXY, value: store.test}]' >>values.yaml
page Install 1 --set replicas=5
voters 5
eventually ctl endpoint health --cluster
log_in shop
ctl member list >members
start_writer
step two volumes
lose 0 3
eventually is 2 eval 'ctl member list | grep -cvxFf members'
voters 5
stop_writer 'two lost volumes'

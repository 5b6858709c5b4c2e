# shellcheck shell=bash disable=SC2034,SC2154
# etcd's volumes are taken over, given back, and taken over again.
# shellcheck source=tests/chart/bitnami/start.sh
source "$here/bitnami/start.sh" 3
block yaml 'On the same volumes' >takeover.yaml

step a wrong name founds nothing
sed s/db-etcd/wrong/g takeover.yaml >wrong.yaml
refuses 'no claim data-wrong-0' deploy --values wrong.yaml
k delete jobs --all
installer=apply deploy --values wrong.yaml --set replicas=1
set=wrong waits 'were to be taken over, but have no data' 0
installer=apply helm uninstall

for round in 1 2; do
  step "takeover $round"
  page 'On the same volumes'
  voters 3
  is "$before" everything
  as apisix:its-own put /apisix/later $round
  before=$(everything)
  eventually ctl backup status
  ((round == 1)) || break
  step the way back
  page 'The way back'
  k exec db-etcd-0 -- etcd --version
  is "$before" everything
done

step the plan knows the members that etcd made
helm upgrade db ./tenet-*.tgz --namespace "$space" --reuse-values --set replicas=1
voters 1
is "$before" everything

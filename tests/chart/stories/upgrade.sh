# shellcheck shell=bash disable=SC2034,SC2154
# From the last release's chart and member to today's, back, and again, while an application writes.
: "${chart:=released}" "${upkeep:=1}" "${json_answer:=revision}"
# The released member is compiled as it runs.
sed -i 's/cpu: 25m/cpu: 70m/' values.yaml
helm install tenet "$NODE"/../"$chart"/tenet-*.tgz --namespace "$space" --values values.yaml --wait
[[ $installer == helm ]] || cp manifests.yaml released.yaml
[[ $chart == released ]] || k wait jobs --all --for condition=Complete --timeout 3m
voters 3
log_in shop
eventually says "$json_answer" page Users
made=$(secrets) members=$(ctl member list) roles=$(ctl role list)

is_as_before() {
  voters 3
  is "$made" secrets
  is "$members" ctl member list
  is "$roles" ctl role list
}

upgrade() {
  step upgrade "$@"
  start_writer
  page Upgrade 1 "$@"
  is_as_before
  has_upkeep "$upkeep"
  stop_writer upgrade
  says revision page Users
  eventually cluster_id
  eventually ctl backup status
}

upgrade
step back
if [[ $installer == helm ]]; then helm rollback tenet 1 --namespace "$space"; else kubectl apply --filename released.yaml; fi
rolled_out
is_as_before
has_written
says "$json_answer" page Users
if [[ $installer == helm ]]; then upgrade --reuse-values; else upgrade; fi

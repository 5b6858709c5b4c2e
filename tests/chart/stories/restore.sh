# shellcheck shell=bash disable=SC2034,SC2154
# A restore to a time, and what must not take its place.
page Install
voters 3
log_in shop
made=$(secrets)
for round in 1 2; do
  step "restore to a time, round $round"
  ctl put /state "good $round"
  sleep 2
  moment=$(date -u +%FT%TZ)
  sleep 2
  ctl put /state bad
  before=$(cluster_id)
  page Restore
  page 'By a new installation'
  page 'By a new installation' 2 --set "restore.time=$moment"
  voters 3
  is "good $round" value /state
  [[ $(cluster_id) != "$before" ]]
  is "$made" secrets
  says revision page Users
done

step an archive that does not answer is not empty
page 'By a new installation'
k create secret generic store --from-literal=AWS_{ACCESS_KEY_ID=test,SECRET_ACCESS_KEY=test,REGION=test,EC2_METADATA_DISABLED=true}
deploy --set 'replicas=1,archive.claim=,archive.credentialsSecret=store,archive.url=s3://backups/tenet?endpoint=http://127.0.0.1:9'
waits 'the archive cannot be read' 0

step nor is one with a history
deploy --set replicas=1
k delete pod tenet-0 --ignore-not-found --wait=false
waits 'the archive has the history' 0
refuses NotFound cluster_id

step a restore needs the key, and new volumes
helm uninstall tenet --namespace "$space" --wait
k delete secret tenet-archive-key
deploy --set replicas=1,restore.enabled=true || [[ $installer == helm ]]
eventually says 'A restore needs the key' page Secrets
[[ $installer == apply ]] || says 'A restore needs empty volumes' page Secrets
refuses NotFound k get secret tenet-archive-key

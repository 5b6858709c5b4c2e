# shellcheck shell=bash disable=SC2034,SC2154
# The default chart: an installation, syncs, rolling updates, and changes of users and Secrets.
# These members are timed, so they get the default timers, and more of the node than those of other stories.
sed -i '/^extraArgs/d; s/cpu: 25m/cpu: 130m/' values.yaml
step install
page Install
page Install 2
is 32 eval 'base64 -d backup.keys | wc -c'
eventually page Install 3
voters 3
has_upkeep 1

step rights
log_in shop
says revision page Users
says 'permission denied' put_json /config/name
refuses curl: curl --cacert ca.crt "https://tenet.$space.svc:2379/version"
refuses curl: curl --insecure --cert tls.crt --key tls.key https://peer:2380/members
for right in 'get secret/tenet-ca' 'list secrets' 'create configmaps' 'patch configmap/tenet-plan'; do
  refuses no k auth can-i "${right% *}" "${right#* }" --as "system:serviceaccount:$space:tenet"
done

# Without its old Job, a sync runs a new one.
sync_again() {
  k delete jobs --all
  if [[ $installer == helm ]]; then page Upgrade; else page 'Argo CD and kubectl' && k wait jobs --all --for condition=Complete --timeout 2m; fi
}

made=$(secrets) members=$(ctl member list) started=$(runs 0 1 2)
for round in 1 2; do
  step "sync $round"
  deploy
  sync_again
  is "$made" secrets
  is "$started" runs 0 1 2
done

step users and names change without a restart
odd='-it'\''s $(NAME) "odd"/'
ctl user add by-hand --no-password
deploy --set 'users.shop=null,users.mail[0].access=write,tls.extraNames={db.example.com}' --set-literal "users.mail[0].prefix=$odd"
eventually is $'by-hand\nmail\nroot' ctl user list
says 'permission denied' put_json /shop/a
eventually k get secret tenet-user-mail
log_in mail
# A changed pod gets its Secrets at once.
k annotate pod tenet-0 changed=yes
eventually says revision put_json "${odd}key" db.example.com
sync_again
is "$started" runs 0 1 2

step a replaced certificate stops working
k delete secret tenet-user-mail
k delete jobs --all
deploy --set 'users.mail[0].allKeys=true,users.mail[0].access=write'
eventually k get secret tenet-user-mail
k annotate pod tenet-0 --overwrite changed=again
eventually refuses curl: put_json /any/key
log_in mail
eventually says revision put_json /any/key
sync_again
is "$started" runs 0 1 2

log_in shop
for round in 1 2; do
  step "rolling update $round"
  runs 0 1 2 >before
  start_writer
  page Upgrade 1 --set-string "podAnnotations.round=$round"
  voters 3
  stop_writer "rolling update $round" 2
  refuses '' grep --file before <(runs 0 1 2)
  is "$members" ctl member list
  has_upkeep 1
done

step lost Secrets are not made again
k delete secrets tenet-ca tenet-peer-ca tenet-peer tenet-archive-key
k delete jobs --all
made=$(secrets)
deploy --set-string podAnnotations.round=2 || [[ $installer == helm ]]
for lost in ca peer-ca archive-key; do eventually says "tenet-$lost is lost" page Secrets; done
is "$made" secrets
says revision page Users

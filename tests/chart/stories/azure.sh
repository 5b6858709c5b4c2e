# shellcheck shell=bash disable=SC2034,SC2154
# The archive in Azure Blob Storage, which Azurite plays on the node. The release and its volumes are lost, and are restored to a time.
account=tenettest secret=key-of-the-tests
host=${API_SERVER#https://}
endpoint=http://$host:10000/$account
AZURITE_ACCOUNTS="$account:$(printf %s $secret | base64)" node "$CACHE/tenet-azurite/node_modules/azurite/dist/src/blob/main.js" \
  --disableTelemetry --inMemoryPersistence --silent --blobHost "$host" &

create_container() {
  local date signature
  date=$(LC_ALL=C date -u '+%a, %d %b %Y %T GMT')
  signature=$(printf 'PUT\n\n\n\n\n\n\n\n\n\n\n\nx-ms-date:%s\nx-ms-version:2021-12-02\n/%s/%s/backups\nrestype:container' "$date" $account $account |
    openssl dgst -sha256 -hmac $secret -binary | base64)
  command curl --fail --silent --show-error --request PUT "$endpoint/backups?restype=container" \
    --header "x-ms-date: $date" --header 'x-ms-version: 2021-12-02' --header "Authorization: SharedKey $account:$signature"
}

eventually create_container
k create secret generic azure --from-literal="AZURE_STORAGE_KEY=$(printf %s $secret | base64)"
store=(--set "archive.claim=,archive.credentialsSecret=azure,archive.url=azblob://backups/tenet?account=$account&endpoint=$endpoint")
page Install 1 "${store[@]}"
voters 3
ctl put /state good
sleep 2
moment=$(date -u +%FT%TZ)
sleep 2
ctl put /state bad
eventually says 'the archive is well' ctl backup status

step restore to a time
page 'By a new installation'
page 'By a new installation' 2 "${store[@]}" --set "restore.time=$moment"
voters 3
is good value /state
eventually says 'the archive is well' ctl backup status

# shellcheck shell=bash disable=SC2034,SC2154
# An installed application gets two single members: one with passwords and a user ID like OpenShift's, and one without any guard.
mkdir -p shop/charts
printf 'apiVersion: v2\nname: shop\nversion: 1.0.0\n' >shop/Chart.yaml
helm install shop ./shop --namespace "$space"
cp tenet-*.tgz shop/charts
block yaml 'As a dependency' >>shop/Chart.yaml
echo '  - {name: tenet, version: ">=0.0.0-0", alias: open}' >>shop/Chart.yaml
cat >shop/values.yaml <<END
global: {other: value}
etcd:
$(sed 's/^/  /' values.yaml)
  enabled: true
  nameOverride: etcd
  replicas: 1
  userId: 1000680000
  auth: {method: password}
open:
  ${small//$'\n'/$'\n  '}
  image: {repository: registry.example.com/tenet}
  fullnameOverride: open
  replicas: 1
  archive: {enabled: false}
  auth: {method: none}
  tls: {clients: false, peers: false}
END
upgrade() { helm upgrade shop ./shop --namespace "$space" --wait "$@"; }
upgrade
set=open says revision curl http://open:2379/v3/kv/put -d '{"key": "YQ=="}'

step a JSON client with a password
set=shop-etcd
is 1000680000 k exec shop-etcd-0 -- id -u
secret shop-etcd-server ca.crt >ca.crt
post() { curl --cacert ca.crt "https://shop-etcd:2379/v3/$1" -d "${@:2}"; }
token_for() { post auth/authenticate "{\"name\": \"shop\", \"password\": \"$1\"}" | grep -oP '"token": ?"\K[^"]+'; }
password=$(secret shop-etcd-password-shop password)
upgrade
token=$(token_for "$password")
says revision post kv/put '{"key": "L3Nob3AvYQ==", "value": "MQ=="}' -H "Authorization: $token"
says 'permission denied' post kv/put '{"key": "YQ=="}' -H "Authorization: $token"
says 'user name is empty' post kv/put '{"key": "L3Nob3AvYQ=="}'

step a password follows its Secret
k patch secret shop-etcd-password-shop --patch '{"stringData": {"password": "another"}}'
eventually token_for another
refuses '' token_for "$password"
token=$(token_for another)

step a member with data starts without the API server, and takes the old token
upgrade --set-string 'etcd.extraEnv[0].name=KUBERNETES_SERVICE_PORT,etcd.extraEnv[0].value=9'
eventually says 'cannot ask the API server' k logs shop-etcd-0
is 1 value /shop/a
says MQ== post kv/range '{"key": "L3Nob3AvYQ=="}' -H "Authorization: $token"

step without an archive, the mark alone stops a second founding
set=open
lose 0
waits 'was founded here' 0
k delete configmap open-founded
voters 1

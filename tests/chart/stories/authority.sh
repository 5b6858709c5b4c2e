# shellcheck shell=bash disable=SC2034,SC2154
# With Secrets of one's own and no archive: the CAs change without a restart. Then two volumes are lost, and a sync founds no second cluster.
installer=apply
own=tls.generate=false,archive.enabled=false

certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -out "$1.crt" -keyout "$1.key" "${@:2}" 2>/dev/null; }

# provide SECRET COMMON_NAME CA SIGNING TRUSTED...: the last two are generations of that CA.
provide() {
  certificate "$1" -subj "/CN=$2" -CA "$3-$4.crt" -CAkey "$3-$4.key" -addext basicConstraints=CA:FALSE \
    -addext "subjectAltName=DNS:*.tenet-peers.$space.svc,DNS:tenet.$space.svc,IP:127.0.0.1"
  for generation in "${@:5}"; do cat "$3-$generation.crt"; done >bundle
  k create secret generic "tenet-$1" --from-file={ca.crt=bundle,tls.crt="$1.crt",tls.key="$1.key"} --dry-run=client -o yaml | k apply --filename -
}

provide_all() {
  provide server server ca "$@"
  provide user-root root ca "$@"
  provide peer peer peer-ca "$@"
}

change() {
  step "$1 signs; trusted: ${*:2}"
  provide_all "$@"
  # A changed pod gets its Secrets at once.
  k annotate pods --all --overwrite "changed=$*"
  for pod in tenet-{0,1,2}; do eventually is "$(cat {server,user-root,peer}.crt)" k exec $pod -- cat /etc/tenet/{server,root,peer}/tls.crt; done
  for pod in tenet-{0,1,2}; do eventually k exec $pod -- tenetctl put /kept "$*"; done
}

for ca in {ca,peer-ca}-{old,new}; do certificate $ca -subj /CN=$ca; done
provide_all old old
page Install 1 --set $own
started=$(runs 0 1 2)
change old old new
change new old new
change new new
is "$started" runs 0 1 2
k delete pod tenet-2 --wait=false
deleted_pods_are_gone
eventually says 'new new' k exec tenet-2 -- tenetctl get /kept

step two volumes are lost, and the mark too
lose 0 1
k delete configmap tenet-founded
deploy --set "$own,users.mail[0].prefix=/mail/,users.mail[0].access=read"
waits 'has already been bootstrapped' 0 1
refuses NotFound cluster_id
says 'new new' k exec tenet-2 -- tenetctl get /kept --consistency s
k exec tenet-2 -- tenetctl snapshot save /tmp/last.db

# shellcheck shell=bash
# A cluster of tenet init: certificates, tokens, and a standby that takes over.
start n1 tenet init --name n1 --host 127.0.0.1 --port "$(port 1)" --leader-priority 10
eventually grep -q 'tenet join' n1.log
unset ETCDCTL_ENDPOINTS
app() { tenetctl --cacert app/ca.crt --cert app/tls.crt --key app/tls.key "$@"; }
tenetctl user issue app --prefix /app/ --read-prefix /config/
is OK app put /app/greeting hello
exits 1 'permission denied' app put /config/a b
tenetctl ca rotate
says app tenetctl ca status
tenetctl user issue app
tenetctl ca retire
eventually says hello app get /app/greeting

token=$(tenetctl token create --ttl 10m)
start n2 tenet join "$token" --standby --dir standby --name n2 --host 127.0.0.1 --port "$(port 2)"
eventually test -s standby/pki/endpoints
TENET_DIR=$PWD/standby ETCDCTL_ENDPOINTS=https://127.0.0.1:$(port 2) eventually is hello value /app/greeting --consistency s
tokens=$(tenetctl token list | wc -l)
tenetctl token revoke "$token"
is $((tokens - 1)) eval 'tenetctl token list | wc -l'

# A standby takes over only after it has noted that it was up to date.
eventually test -s standby/data/member/standby
stop n1
stop n2
export TENET_DIR=$PWD/standby
start n2 tenet take-over
eventually is OK app put /app/site second
is $'hello\nsecond' value /app/ --prefix

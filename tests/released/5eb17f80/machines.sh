# shellcheck shell=bash
# A cluster of tenet init: a revocation, a drill, and the wipe of its machine.
start n1 tenet init --name n1 --host 127.0.0.1 --port "$(port 1)"
eventually grep -q 'tenet join' n1.log
unset ETCDCTL_ENDPOINTS
app() { tenetctl --context app/connection.json "$@"; }
tenetctl user issue app --prefix /app/
is OK app put /app/greeting hello
tenetctl snapshot save all.db
tenetctl user revoke app
ETCDCTL_COMMAND_TIMEOUT=2s ETCDCTL_DIAL_TIMEOUT=2s eventually eval '! app get /app/greeting'

export TENET_DIR=$PWD/drill
start n2 tenet init --copy --snapshot all.db --name n2 --host 127.0.0.1 --port "$(port 2)"
eventually grep -q 'serves at' n2.log
is hello value /app/greeting
stop n2
tenet reset --yes
test ! -e drill/pki
test ! -e drill/data/member

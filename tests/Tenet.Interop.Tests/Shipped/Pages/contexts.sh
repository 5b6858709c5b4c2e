# shellcheck shell=bash
TENET_DIR=$PWD/prod tenet init --name prod --host 10.0.0.1 --port 2479 &>prod.log &
TENET_DIR=$PWD/staging tenet init --name staging --host 10.0.0.2 &>staging.log &
for cluster in prod staging; do
  TENET_DIR=$PWD/$cluster eventually says true tenetctl auth status
  TENET_DIR=$PWD/$cluster tenetctl put /app/cluster "is $cluster"
done
TENET_DIR=$PWD/prod tenetctl user issue app --prefix /app/
TENET_DIR=$PWD/staging tenetctl user issue me --prefix /app/
cp me/ca.crt ca.crt
cp me/tls.crt me.crt
cp me/tls.key me.key
page 'Contexts' >out
says $'is prod\n/app/cluster\nis staging' cat out
says prod tenetctl context current
# A named context that does not have the endpoint must not give way to the machine's root.
TENET_DIR=$PWD/prod tenetctl --endpoints https://10.0.0.1:2479 put /secret kept
TENET_DIR=$PWD/prod tenetctl --context staging --endpoints https://10.0.0.1:2479 --command-timeout 2s put /secret lost 2>refusal || true
says 'is not one of the endpoints of the context staging' cat refusal
TENET_DIR=$PWD/prod ETCDCTL_CONTEXT=staging tenetctl --endpoints https://10.0.0.1:2479 --command-timeout 2s put /secret lost 2>refusal || true
says 'the context staging is not used' cat refusal
TENET_DIR=$PWD/prod ETCDCTL_ENDPOINTS=https://10.0.0.1:2479 tenetctl --context staging get /app/cluster &>out
says $'and not ETCDCTL_ENDPOINTS, TENET_DIR\n/app/cluster\nis staging' cat out
TENET_DIR=$PWD/prod says kept tenetctl --context local get /secret

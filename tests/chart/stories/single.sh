# shellcheck shell=bash disable=SC2034,SC2154
# Bitnami's default, one member, is taken over without Helm's releases, and grows.
installer=apply
# shellcheck source=tests/chart/bitnami/start.sh
source "$here/bitnami/start.sh" 1
block yaml 'On the same volumes' >takeover.yaml

step takeover
page 'On the same volumes' 1 --set replicas=1
voters 1
is "$before" everything
step grow
helm upgrade db ./tenet-*.tgz --namespace "$space" --values values.yaml --values takeover.yaml --wait
voters 3
has_upkeep 0
is "$before" everything

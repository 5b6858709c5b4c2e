# shellcheck shell=bash
# Status, contexts, deletion in parts, and a salvage.
says 'Tenet Version' tenet version
tenet help
printf 'name: a\ndata-dir: /a\n' >settings.yaml
says 'Tenet accepts' tenet check-settings settings.yaml

member 1
tenetctl put /a/1 one
tenetctl put /b/1 kept
eventually says WELL tenetctl status --bundle report.json
grep -q 'name=n1' report.json
is 1 tenetctl del --prefix /a/ --in-parts
tenetctl lease grant 600
tenetctl lease revoke --unused
says 'found 0 leases' tenetctl lease list

unset ETCDCTL_ENDPOINTS
export XDG_CONFIG_HOME=$PWD/config
tenetctl context add first --endpoints "$(url 1)"
is kept value /b/1 --context first
tenetctl context use first
says first tenetctl context current
says "$(url 1)" tenetctl context list
is kept value /b/1
tenetctl context remove first
exits 128 first tenetctl --context first get /b/1

stop n1
tenetutl snapshot salvage n1 salvaged.db
# shellcheck disable=SC2046
tenetutl snapshot restore salvaged.db $(identity 2)
member 2
is kept at 2 value /b/1

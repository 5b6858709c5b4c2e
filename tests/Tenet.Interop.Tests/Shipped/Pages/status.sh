# shellcheck shell=bash
tenet &>member.log &
serves
eventually page 'Is all well'
grep ^WELL out
page 'A bundle for a bug report'
grep 'etcd_server_has_leader 1' report.json

# shellcheck shell=bash
page 'Certificates'
page 'The member' &>member.log
eventually tenetctl --endpoints https://127.0.0.1:2379 --cacert ca.crt --cert root.crt --key root.key endpoint health
page 'Users'
page 'Users' 2 >out
grep -x hello out
says 'permission denied' eval 'tenetctl --cert app.crt --key app.key get other 2>&1'

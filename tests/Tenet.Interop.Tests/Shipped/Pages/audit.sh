# shellcheck shell=bash
page 'Audit log' &>member.log &
serves
for _ in {2..42}; do tenetctl put app/greeting hello; done
tenetctl user add root:secret
tenetctl user grant-role root root
tenetctl auth enable
says 'user name is empty' eval 'tenetctl get app/greeting 2>&1'
eventually grep denied /var/log/tenet/audit.log
(page 'Audit log' 2) >found
[[ $(grep -c '"revision":42,' found) == 2 ]]
grep '"outcome":"denied"' found

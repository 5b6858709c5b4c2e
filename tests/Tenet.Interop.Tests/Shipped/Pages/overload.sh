# shellcheck shell=bash
page 'Set the memory' &>member.log &
serves
page 'Find the caller' >out
grep address:127.0.0.1 out
tenetctl user add root:secret
tenetctl user add alice:secret
tenetctl user grant-role root root
tenetctl user grant-role alice root
tenetctl auth enable
export ETCDCTL_USER=root:secret
ETCDCTL_USER=alice:secret tenetctl watch key >watch.log &
eventually eval 'tenetctl put key seen && grep seen watch.log'
page 'Close its connections' >out
grep -w 1 out

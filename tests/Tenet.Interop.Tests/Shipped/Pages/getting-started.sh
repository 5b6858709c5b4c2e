# shellcheck shell=bash
PATH=${PATH%:/programs}
sudo() { "$@"; }
cp /release/*.tar.gz .
page 'Install'
page 'Start a member' &>member.log &
serves
page 'First keys' >out
grep -x hello out
page 'First keys' 2 >watch.log &
page 'More to try' >out
grep -x SUCCESS out
grep "only one at a time" out
grep "^etcd_server_has_leader 1" out
eventually grep 'good morning' watch.log
says 'for 30 seconds' tenetctl get here
page 'Three members on one machine' &>cluster.log
serves 127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379
page 'Three members on one machine' 2 >out
test "$(grep -c true out)" = 1

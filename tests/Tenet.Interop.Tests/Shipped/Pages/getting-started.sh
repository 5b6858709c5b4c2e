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
eventually grep -x hello watch.log
page 'More to try' >out
grep -x greeting out
grep '^WELL' out
says aGVsbG8= page 'More to try' 2
says 'etcd_server_has_leader 1' page 'More to try' 3

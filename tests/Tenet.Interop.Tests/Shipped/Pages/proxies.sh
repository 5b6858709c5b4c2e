# shellcheck shell=bash
for number in 1 2 3; do member_at $number; done
serves 10.0.0.1:2379
page 'gRPC proxy' &>proxy.log &
serves 127.0.0.1:23790
page 'gRPC proxy' 2
says hello tenetctl --endpoints 10.0.0.2:2379 get greeting

stop_members
export TENET_DIR=$PWD/machine PASSWORD=secret
tenet init --host 10.0.0.1 &>init.log &
eventually grep 'serves at' init.log
# shellcheck disable=SC2016
{
  page 'In a cluster of `tenet init`'
  page 'In a cluster of `tenet init`' 2 &>issued-proxy.log &
  eventually page 'In a cluster of `tenet init`' 3
}
says hello tenetctl get /shop/greeting

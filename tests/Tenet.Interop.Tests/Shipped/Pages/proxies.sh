# shellcheck shell=bash
for number in 1 2 3; do member_at $number; done
serves 10.0.0.1:2379
page 'gRPC proxy' &>proxy.log &
serves 127.0.0.1:23790
page 'gRPC proxy' 2
says hello tenetctl --endpoints 10.0.0.2:2379 get greeting

# shellcheck shell=bash disable=SC2034,SC2154
# One member grows and shrinks while an application writes. The second round finds the volumes of removed members.
page Install 1 --set replicas=1
voters 1
log_in shop
first=$(runs 0)
for round in 1 2; do
  start_writer
  for size in 3 5 3 1; do
    step "round $round, to $size"
    page 'Grow and shrink' 1 --set replicas=$size
    voters $size
    ((round == 1 || size < 5)) || k exec tenet-4 -- test -d /var/lib/tenet/data/member.removed
  done
  stop_writer "1, 3, 5, 3, 1 in round $round"
done
is "$first" runs 0

step kubectl scale adds no member
k delete pvc data-tenet-1
k scale statefulset tenet --replicas 2
waits 'has no data, and waits' 1
has_voters 1

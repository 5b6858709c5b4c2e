# shellcheck shell=bash disable=SC2034,SC2154
# The only member is damaged, and has no archive. The commands of its log bring it back, twice.
deploy --set archive.enabled=false,replicas=1
voters 1
database=$NODE/volumes/$(k get pvc data-tenet-0 -o jsonpath='{.spec.volumeName}')/data/member/snap/db
filling=$(printf %03900d 0)

for round in 1 2; do
  step damage
  ctl put "a$round" "$filling"
  ctl put victim "spoiled$round$filling"
  ctl put "z$round" "$filling"
  k scale statefulset tenet --replicas 0
  k wait pod/tenet-0 --for delete --timeout 2m
  LC_ALL=C sed --in-place "s/spoiled$round/garbage$round/g" "$database"
  k scale statefulset tenet --replicas 1

  step salvage
  eventually page 'The only member is damaged'
  page 'The only member is damaged' 2
  mapfile -t printed < <(grep 'snapshot salvage' damaged.log | tail -1 | tr '`' '\n' | sed -n 2~2p)
  # Only the first log has all of the cluster's entries.
  if ((round == 1)); then
    says 'Nothing is missing' k exec salvage -- sh -c "${printed[0]}"
  else
    refuses 'lost      "victim"' k exec salvage -- sh -c "${printed[0]}"
  fi
  for command in "${printed[@]:1}"; do k exec salvage -- sh -c "$command"; done
  page 'The only member is damaged' 3
  voters 1
  says 'Authentication Status: true' ctl auth status
  is "$filling" value a1
  is "$filling" value "z$round"
done

step grow
deploy --set archive.enabled=false
voters 3
is "$filling" value z2

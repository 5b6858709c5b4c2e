# shellcheck shell=bash disable=SC2046
# The continuous archive, and each way to restore from it.
mkdir archive
(umask 077; head -c 32 /dev/urandom | base64 >backup.keys)
archive=(--backup-url "file://$PWD/archive" --backup-key-file backup.keys)
member 1 "${archive[@]}" --backup-interval 1s --backup-retention 168h
eventually tenetctl backup status
tenetctl put orders/17 open
before=$(revision) index=$(json 0.Status.raftIndex tenetctl endpoint status) second=$((EPOCHSECONDS + 1))
eventually eval '((EPOCHSECONDS > second))'
tenetctl put orders/17 paid
eventually says paid tenetutl backup get orders/17 "${archive[@]}"
tenetctl backup now
tenetctl compaction "$(revision)"
says '1 changed' tenetctl diff orders/ --from "$before"
stop n1

says 'TO INDEX' tenetutl backup list "${archive[@]}"
is $'orders/17\nopen' tenetutl backup get orders/ --prefix --at "@$second" "${archive[@]}"
is $'- orders/17 = open\n+ orders/17 = paid' tenetutl backup diff orders/ --from "$before" "${archive[@]}"
tenetutl backup verify "${archive[@]}"
exits 1 key tenetutl backup get orders/17 --backup-url "file://$PWD/archive"
start past tenetutl backup serve --at "$before" --listen-client-urls "$(url 2)" "${archive[@]}"
eventually at 2 is open value orders/17
# SIGKILL at the end would leave its member running, on a port that a later script may need.
stop past

for target in "--to-index=$index" "--to-revision=$before" "--to-time=@$second"; do
  rm -r n1
  tenetutl backup restore "${archive[@]}" "$target" --bump-revision 1000000000 --mark-compacted --initial-cluster-token restored-1 $(identity 1)
  member 1
  is open value orders/17
  is $((before + 1000000000)) revision
  stop n1
done
tenetutl backup restore "${archive[@]}" --bump-revision 1000000000 --mark-compacted --initial-cluster-token restored-2 $(identity 3)
member 3
at 3 is paid value orders/17
at 3 exits 1 archive tenetctl backup status

# shellcheck shell=bash disable=SC2046
# Snapshots, and the files of a stopped member.
member 1
tenetctl put /app/greeting hello
says /app/ tenetctl usage --depth 1
says 'Finished defragmenting' tenetctl defrag --cluster
hash=$(json 0.HashKV.hash tenetctl endpoint hashkv)
tenetctl snapshot save backup.db
stop n1
is 2 json revision tenetutl snapshot status backup.db
is 2 json revision tenetctl snapshot status backup.db
says /app/ tenetutl usage backup.db
tenetutl snapshot restore backup.db $(identity 2) --initial-cluster-token restored-1 --bump-revision 1000 --mark-compacted
exits 1 'not empty' tenetutl snapshot restore backup.db $(identity 2)
member 2
at 2 is 1002 revision
db=n1/member/snap/db
tenetctl snapshot restore $db --skip-hash-check $(identity 3)
member 3 --read-only
at 3 is hello value /app/greeting
at 3 exits 1 read-only tenetctl put a b

tenetutl doctor n1
tenetutl defrag --data-dir n1
tenetutl migrate --data-dir n1 --target-version 3.5
is "$hash" json hash tenetutl hashkv $db
says /app/greeting tenetutl wal dump n1
tenetutl bbolt compact -o small.db $db
is OK tenetutl bbolt check small.db
says members tenetutl bbolt buckets $db
says clusterVersion tenetutl bbolt keys $db cluster
is 3.5.0 tenetutl bbolt get $db cluster clusterVersion
says 'Page Size' tenetutl bbolt info $db
says '"members"' tenetutl bbolt inspect $db
says 'Aggregate statistics' tenetutl bbolt stats $db
says meta tenetutl bbolt page $db 0
says 'edda 0ced' tenetutl bbolt dump $db 0
leaf=$(tenetutl bbolt pages small.db | awk '$2 == "leaf" { page = $1 } END { print page }')
says alarm tenetutl bbolt page-item --key-only small.db "$leaf" 0

cat >tenet.yaml <<END
name: n1
data-dir: n1
listen-peer-urls: $(peer 1)
listen-client-urls: $(url 1)
advertise-client-urls: $(url 1)
quota-backend-bytes: 500000
force-new-cluster: true
END
start n1 tenet --config-file tenet.yaml
eventually is hello value /app/greeting
head -c 600000 /dev/zero | exits 1 'space exceeded' tenetctl put large
says NOSPACE tenetctl alarm list
tenetctl alarm disarm
is '' tenetctl alarm list

# shellcheck shell=bash disable=SC2046
# Quotas, the checks of a migration, and a restore with --to.
mkdir archive
member 1 --upkeep=auto --memory-limit 512MiB --backup-url "file://$PWD/archive" --backup-interval 1s
eventually tenetctl backup status
tenetctl put /events/1 first
tenetctl quota set /events/ --bytes 500MiB --keys 1
says /events/ tenetctl quota list
exits 1 quota tenetctl put /events/2 second
tenetctl quota delete /events/
is OK tenetctl put /events/2 second

echo ETCD_NAME=n1 >etcd.env
tenet check-settings etcd.env
says Tenet tenetctl migrate etcd.env
exits 7 '' tenetctl migrate --back

eventually says second tenetutl backup get /events/2 --backup-url "file://$PWD/archive"
stop n1
tenetutl backup restore --to latest --backup-url "file://$PWD/archive" $(identity 2)
member 2
at 2 is $'first\nsecond' value /events/ --prefix
at 2 exits 1 compacted tenetctl get /events/1 --rev 2

# shellcheck shell=bash
mkdir -p /backup /etc/tenet /mnt/backup/tenet
clock 2026-12-23T12:00:00Z
page 'Back up continuously' &>member.log &
serves
eventually tenetctl backup now
tenetctl put orders/17 first
tenetctl backup now
stop_members

clock 2026-12-25T12:00:00Z
member --backup-url file:///mnt/backup/tenet --backup-key-file /etc/tenet/backup.keys
tenetctl put orders/17 second
page 'Back up'
eventually tenetctl backup status
page 'Check the backup'
stop_members

page 'Look at the past' >out
grep -x first out
grep second out
page 'Look at the past' 2 &>serve.log &
eventually says first tenetctl --endpoints 127.0.0.1:22379 get orders/17

# comes_back VALUE: two restored members are a quorum.
comes_back() {
  member_at 1 --data-dir /var/lib/tenet
  member_at 2
  eventually says "$1" tenetctl --endpoints 10.0.0.1:2379 get orders/17
  tenetctl --endpoints 10.0.0.1:2379 put orders/18 new
  stop_members
  rm -r /var/lib/tenet n2
}
# as_n2 COMMAND: runs it with the second member's name, address and directory.
as_n2() {
  tenetutl() { command tenetutl "$@" --name n2 --initial-advertise-peer-urls http://10.0.0.2:2380 --data-dir n2; }
  "$@"
  unset -f tenetutl
}
for _ in 1 2; do
  page 'Restore from the archive'
  as_n2 page 'Restore from the archive'
  comes_back first
done
page 'Restore'
as_n2 page 'Restore'
comes_back second

# There is no systemd here, so the copy runs in the foreground of its command.
cp /etc/tenet/backup.keys backup.keys
tenet() {
  command tenet "$@" --host 10.0.0.1 &>drill.log &
  eventually grep -q 'serves at' drill.log
}
systemctl() { stop_members; }
page 'Drills and copies'
unset -f tenet
says second tenetctl get orders/17
page 'Drills and copies' 2
test ! -e /etc/tenet/pki

#!/usr/bin/busybox sh
# shellcheck shell=dash
# The first process of a guest. It mounts the disk, and then runs each line from the console as a command (guest.py).
/usr/bin/busybox --install -s /usr/bin
export PATH=/usr/bin HOME=/root
set -e
mkdir -p /data /dev /proc /root /sys /tmp
mount -t devtmpfs none /dev
mount -t proc none /proc
mount -t sysfs none /sys
mount -t cgroup2 none /sys/fs/cgroup
# The kernel hands on what it does not know of its command line, as variables.
# shellcheck disable=SC2154
cat /modules/base.list "/modules/$file_system.list" | while read -r module; do insmod "/modules/$module.ko"; done
mount -t "$file_system" /dev/vda /data
ip link set lo up
ip link set eth0 up
ip address add 10.0.2.15/24 dev eth0

# As in Kubernetes, a limit can be on the member's own cgroup or on its parent.
cd /sys/fs/cgroup
echo '+cpu +memory' >cgroup.subtree_control
mkdir -p pod/member
echo '+cpu +memory' >pod/cgroup.subtree_control
set +e

stty -echo -onlcr
echo '<<0 0 >>'
while read -r number command; do
  output=$(eval "$command" 2>&1 </dev/null)
  echo "<<$number $? $output>>"
done

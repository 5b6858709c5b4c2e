# shellcheck shell=bash
ip link set lo up
cat >dev <<'DEV'
#!/bin/sh
# Jobs of their own run `./dev test`, in a fresh clone.
[ "$1" = test ] && exec grep -q eng/test-readme.sh "$CHECKOUT/tests/jobs.sh"
exec "$CHECKOUT/dev" "$@"
DEV
chmod +x dev
page 'Tenet' &>member.log &
until curl -fs --noproxy '*' http://127.0.0.1:2379/readyz; do sleep 1; done
page 'Tenet' 2
page 'Try it' >out
grep -x hello out
test -d default.etcd/member

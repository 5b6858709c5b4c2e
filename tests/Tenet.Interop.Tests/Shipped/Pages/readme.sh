# shellcheck shell=bash
ip link set lo up
cat >dev <<'DEV'
#!/bin/sh
# The gate runs `./dev test` itself, and these tests through it.
[ "$1" = test ] && exec grep -q ' \./dev test$' "$CHECKOUT/.ci/run"
exec "$CHECKOUT/dev" "$@"
DEV
chmod +x dev
page 'Tenet' &>member.log &
until curl -fs --noproxy '*' http://127.0.0.1:2379/readyz; do sleep 1; done
page 'Tenet' 2
page 'Try it' >out
grep -x hello out
test -d default.etcd/member

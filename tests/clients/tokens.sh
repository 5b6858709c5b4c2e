#!/usr/bin/env bash
# dotnet-etcd, Node's etcd3 and etcdctl keep a lease and a watch through five lifetimes of a token, while users are added.
# Each client holds the key /app/held/NAME on a lease, reads lines "watch KEY --rev 1", and prints events as etcdctl does.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh
# Only the build needs the machine's network.
[[ -n ${IN_OWN_NETWORK:-} ]] || dotnet build tests/clients/dotnet -c Release -v q -clp:NoSummary
isolate tests/clients/tokens.sh

clients=(dotnet node etcdctl)
lease_seconds=10
etcdctl=("$etcd/etcdctl" --endpoints "$url" --dial-timeout 60s --command-timeout 60s)

as_root() { "${etcdctl[@]}" --user root:secret "$@"; }
holds_key() { [[ -n $(as_root get "/app/held/$1") ]]; }
log_in() { curl --silent --fail $url/v3/auth/authenticate --data '{"name":"app","password":"secret"}' | grep -oP '"token":"\K[^"]+'; }
has_expired() { [[ $(curl --silent --header "Authorization: $1" $url/v3/kv/range --data '{"key":"AA=="}') == *'invalid auth token'* ]]; }
commands() { tail --pid $$ -n +1 -f "$work/commands"; }

# all_see KEY VALUE: after this put, each client has printed each event once, and nothing else.
all_see() {
  local client
  as_root put "$1" "$2" >/dev/null
  printf '%s\n' PUT "$1" "$2" >>"$work/events"
  for client in "${clients[@]}"; do eventually "$client to print '$2', and no error" cmp -s "$work/events" "$work/$client.log"; done
}

head -c 32 /dev/urandom >"$work/token.key"
start_member --auth-token "jwt,sign-method=HS256,priv-key=$work/token.key,ttl=5s" --bcrypt-cost 4
xargs -L 1 "${etcdctl[@]}" <<'END'
user add root:secret
user grant-role root root
user add app:secret
role add app
role grant-permission app readwrite /app/ --prefix
user grant-role app app
auth enable
END

echo 'watch /app/first --rev 1' >"$work/commands"
dotnet artifacts/bin/DotnetEtcdHolder/release/DotnetEtcdHolder.dll $url $lease_seconds < <(commands) &>"$work/dotnet.log" &
NODE_PATH=$tools/node_modules node tests/clients/holder.js $url $lease_seconds < <(commands) &>"$work/node.log" &
"${etcdctl[@]}" --user app:secret watch --interactive < <(commands) &>"$work/etcdctl.log" &
lease=$("${etcdctl[@]}" --user app:secret lease grant $lease_seconds | cut -d' ' -f2)
"${etcdctl[@]}" --user app:secret lease keep-alive "$lease" &>"$work/etcdctl-lease.log" &
"${etcdctl[@]}" --user app:secret put /app/held/etcdctl yes --lease "$lease"
for client in "${clients[@]}"; do eventually "the key of $client" holds_key "$client"; done
all_see /app/first start

for lifetime in 1 2 3 4 5; do
  # One user comes before the clients' tokens expire, and one after. The remaining time is longer than a lease.
  ((lifetime > 2)) || as_root user add "new-$lifetime:secret"
  token=$(log_in)
  eventually "the token to expire" has_expired "$token"
  for client in "${clients[@]}"; do holds_key "$client" || fail "$client lost its lease in lifetime $lifetime"; done
  all_see /app/first "lifetime $lifetime"
  echo "Lifetime $lifetime: ${clients[*]} have their leases and watches"
done

# etcd refuses a new watcher on a stream whose token has expired.
if [[ ${TENET_INTEROP_SUBJECT:-} != etcd ]]; then
  echo 'watch /app/second --rev 1' >>"$work/commands"
  all_see /app/second 'a new watcher on the old stream'
fi

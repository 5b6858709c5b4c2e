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
# shellcheck source=tests/clients/logins.sh
source tests/clients/logins.sh

clients=(dotnet node etcdctl)
lease_seconds=10

holds_key() { [[ -n $(as_root get "/app/held/$1") ]]; }

start_with_tokens
add_users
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
  outlive_token
  for client in "${clients[@]}"; do holds_key "$client" || fail "$client lost its lease in lifetime $lifetime"; done
  all_see /app/first "lifetime $lifetime"
  echo "Lifetime $lifetime: ${clients[*]} have their leases and watches"
done

# etcd refuses a new watcher on a stream whose token has expired.
if [[ ${TENET_INTEROP_SUBJECT:-} != etcd ]]; then
  echo 'watch /app/second --rev 1' >>"$work/commands"
  all_see /app/second 'a new watcher on the old stream'
fi

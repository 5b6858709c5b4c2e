#!/usr/bin/env bash
# tenetctl and etcdctl keep a lease and their watches through each end of a login, at a member and through grpc-proxy.
set -euo pipefail
cd "$(dirname "$0")/../.."
# shellcheck source=tests/clients/common.sh
source tests/clients/common.sh
isolate tests/clients/relogin.sh
# shellcheck source=tests/clients/logins.sh
source tests/clients/logins.sh

proxy=127.0.0.1:23790
clients=()

has_renewed() { (($(grep -c keepalived "$work/$1-lease.log") >= $2)); }

# all_go_on KEY VALUE: each client gets this put, and renews twice more, because one renewal may be under way.
all_go_on() {
  local client
  local -A renewals
  for client in "${clients[@]}"; do renewals[$client]=$(grep -c keepalived "$work/$client-lease.log" || true); done
  all_see "$@"
  for client in "${clients[@]}"; do eventually "renewals of $client after '$2'" has_renewed "$client" $((renewals[$client] + 2)); done
  echo "$2: ${clients[*]} have their leases and watches"
}

start_with_tokens
member=$!
add_users
"$programs/tenet/tenet" grpc-proxy start --endpoints $url --listen-addr $proxy --data-dir "$work/proxy" &>"$work/proxy.log" &
eventually "the proxy" curl --silent --output /dev/null http://$proxy/proxy/metrics
for program in "$programs/tenetctl/tenetctl" "$etcd/etcdctl"; do
  for endpoint in $url $proxy; do
    client=${program##*/}-${endpoint##*:}
    clients+=("$client")
    tool=("$program" --endpoints "$endpoint" --user app:secret --dial-timeout 60s --command-timeout 60s)
    lease=$("${tool[@]}" lease grant 12 | cut -d' ' -f2)
    "${tool[@]}" lease keep-alive "$lease" &>"$work/$client-lease.log" &
    "${tool[@]}" watch --interactive < <(commands) >"$work/$client.log" 2>"$work/$client-errors.log" &
  done
done
all_see /app/first start

outlive_token
echo 'watch /app/second --rev 1' >>"$work/commands"
all_go_on /app/second 'a new watcher after the expiry'

as_root user passwd app --interactive=false <<<secret
all_go_on /app/first 'the same password'

outlive_token
kill $member
wait $member || true
start_with_tokens
all_go_on /app/second 'a restart after the expiry'

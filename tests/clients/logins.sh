# shellcheck shell=bash disable=SC2154
# A member whose tokens last 5 s, and the watches of the clients that the array $clients names.
etcdctl=("$etcd/etcdctl" --endpoints "$url" --dial-timeout 60s --command-timeout 60s)

as_root() { "${etcdctl[@]}" --user root:secret "$@"; }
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

outlive_token() {
  local token
  token=$(log_in)
  eventually "the token to expire" has_expired "$token"
}

start_with_tokens() { start_member --auth-token "jwt,sign-method=HS256,priv-key=$work/token.key,ttl=5s" --bcrypt-cost 4; }

add_users() {
  xargs -L 1 "${etcdctl[@]}" <<'END'
user add root:secret
user grant-role root root
user add app:secret
role add app
role grant-permission app readwrite /app/ --prefix
user grant-role app app
auth enable
END
}

head -c 32 /dev/urandom >"$work/token.key"
echo 'watch /app/first --rev 1' >"$work/commands"

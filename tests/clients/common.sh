# shellcheck shell=bash disable=SC2034
# What the jobs in this folder share. They run in the root of the checkout.
tools=$HOME/.cache/tenet-client-suites
etcd=${TENET_ETCD_DIR:-$HOME/.cache/tenet-etcd}/trixie
programs=$(realpath -m "${TENET_PROGRAMS:-artifacts/publish}")
url=http://127.0.0.1:2379

fail() { echo "${0##*/}: $*" >&2; exit 1; }

[[ -f $tools/package-lock.json ]] || fail "run ./dev tools client-suites"

# isolate SCRIPT ARGUMENTS...: starts the script again in a network that has only loopback, and gives it the folder $work.
# The tests of etcd3gw write to port 2379, where the machine may have a real cluster.
isolate() {
  [[ -n ${IN_OWN_NETWORK:-} ]] || IN_OWN_NETWORK=yes exec unshare --map-root-user --net "$@"
  ip link set lo up
  unset "${!ETCD_@}" "${!ETCDCTL_@}" {http,https,all,grpc}_proxy {HTTP,HTTPS,ALL}_PROXY
  work=$(mktemp -d)
  trap clean_up EXIT
}

clean_up() {
  (($? == 0)) || find "$work" -maxdepth 1 -name '*.log' -exec tail -v -n 15 {} +
  jobs -p | xargs -r kill 2>/dev/null || true
  wait
  rm -rf "$work"
}

# enter_go_package FOLDER: goes there with Debian's Go and its libraries, and lints the package.
enter_go_package() {
  local unformatted
  export GOROOT=$tools/go/usr/lib/go GOPATH=$tools/go/usr/share/gocode GOCACHE=$tools/go-build GO111MODULE=off GOENV=off CGO_ENABLED=0
  PATH=$GOROOT/bin:$PATH
  cd "$1" || exit
  unformatted=$(gofmt -d .)
  [[ -z $unformatted ]] || fail "gofmt wants these changes: $unformatted"
  go vet
}

# eventually WHAT COMMAND...
eventually() {
  local deadline=$((SECONDS + 60))
  until "${@:2}"; do
    ((SECONDS < deadline)) || fail "waited in vain for $1"
    sleep 0.2
  done
}

# start_member FLAGS...
start_member() {
  local server=$programs/tenet/tenet
  [[ ${TENET_INTEROP_SUBJECT:-} != etcd ]] || server=$etcd/etcd
  "$server" --data-dir "$work/data" --listen-client-urls $url --advertise-client-urls $url "$@" &>"$work/member.log" &
  eventually "the member" curl --silent --fail --output /dev/null $url/health
}

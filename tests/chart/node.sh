#!/usr/bin/env bash
# usage: node.sh DIRECTORY COMMAND...
# Runs a command on a real Kubernetes node, which ends with it. The node has its own network, mounts, process IDs and cgroups.
# It has no route to the outside, and changes no setting of the machine. Its state and logs go into the empty DIRECTORY.
# With NODE_IPV6=yes, the node, its pods and its Services have only IPv6. With NODE_INTERMEDIATE_CA=yes, a root that no pod knows has signed its CA.
set -euo pipefail
tools=$HOME/.cache/tenet-node
export NODE=$1
shift

# The node's address is also the first of the Services' range, and pods have that range on their link. So they reach the API server without kube-proxy.
if [[ -n ${NODE_IPV6:-} ]]; then
  address=fd77::1 link=fd77::/64 services=fd77::/116 first_pod=fd77::1:1 API_SERVER="https://[$address]"
else
  address=10.77.0.1 link=10.77.0.0/16 services=10.77.0.0/20 first_pod=10.77.16.1 API_SERVER=https://$address
fi
export API_SERVER

fail() { echo "node: $*" >&2; exit 1; }

retry() {
  local end=$((SECONDS + 180))
  until "$@" &>"$NODE/retry.log"; do
    ((SECONDS < end)) || fail "$* keeps failing: $(cat "$NODE/retry.log")"
    sleep 1
  done
}

has_cgroup_v2() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

parent_cgroups() {
  if has_cgroup_v2; then
    echo /sys/fs/cgroup
  else
    sed -nE 's|^[0-9]+:(name=)?([^:]+):|/sys/fs/cgroup/\2|p' /proc/self/cgroup
  fi
}

remove_cgroups() {
  local group
  for group in "${groups[@]}"; do retry find "$group" -depth -type d -delete; done
}

isolate() {
  local parent group
  ((EUID == 0)) || fail "this needs root"
  [[ -x $tools/kube/bin/kubelet ]] || fail "run ./dev tools node"
  ! has_cgroup_v2 || grep -qw memory /sys/fs/cgroup/cgroup.subtree_control || fail "/sys/fs/cgroup must pass its controllers on: see tests/chart/README.md"
  groups=()
  trap remove_cgroups EXIT
  for parent in $(parent_cgroups); do
    group=$parent/tenet-chart-$$
    mkdir "$group"
    groups+=("$group")
    [[ $parent != /sys/fs/cgroup/cpuset/* ]] || cp "$parent"/cpuset.{cpus,mems} "$group"
  done
  (
    for group in "${groups[@]}"; do echo 0 >"$group/cgroup.procs"; done
    exec env --ignore-environment HOME="$HOME" TENET_PROGRAMS="$TENET_PROGRAMS" NODE_IPV6="${NODE_IPV6:-}" NODE_INTERMEDIATE_CA="${NODE_INTERMEDIATE_CA:-}" \
      PATH="$HOME/.cache/tenet-release/bin:$tools/kube/bin:$tools/debian/usr/bin:$tools/debian/usr/sbin:/usr/sbin:/usr/bin" \
      unshare --cgroup --ipc --mount --net --uts --pid --mount-proc --kill-child "$0" "$NODE" "$@"
  )
}

# Mounted again, they show only what is below the node's own.
mount_cgroups() {
  local controllers version=1
  ! has_cgroup_v2 || version=2
  umount --recursive /sys
  mount -t sysfs none /sys
  if ((version == 2)); then
    mount -t cgroup2 none /sys/fs/cgroup
    mkdir /sys/fs/cgroup/system
    echo 0 >/sys/fs/cgroup/system/cgroup.procs
    sed -E 's/\w+/+&/g' /sys/fs/cgroup/cgroup.controllers >/sys/fs/cgroup/cgroup.subtree_control
    return
  fi
  mount -t tmpfs none /sys/fs/cgroup
  while IFS=: read -r _ controllers _; do
    [[ -z $controllers ]] || mount --mkdir -t cgroup -o "${controllers/#name=/none,name=}" none "/sys/fs/cgroup/${controllers#name=}"
  done <<<"$(</proc/self/cgroup)"
}

# cover FILE TEXT: only this node sees the text.
cover() {
  echo "$2" >"/run/cover-${1##*/}"
  mount --bind "/run/cover-${1##*/}" "$1"
}

prepare_machine() {
  mount_cgroups
  mount -t tmpfs none /run
  mkdir lib log
  mount --bind lib /var/lib
  mount --bind log /var/log
  # The kubelet demands these values, and the real ones would count for the whole machine.
  cover /proc/sys/kernel/keys/root_maxbytes 25000000
  cover /proc/sys/kernel/keys/root_maxkeys 1000000
  cover /proc/sys/kernel/panic 10
  cover /proc/sys/kernel/panic_on_oops 1
  cover /proc/sys/vm/overcommit_memory 1
  cover /proc/sys/vm/panic_on_oom 0
  mount --make-rshared /
  hostname node
  ip link set lo up
  ip link add pods address 02:77:00:00:00:01 up type bridge
  ip address add "$address/${link#*/}" dev pods ${NODE_IPV6:+nodad}
}

start() { "$@" &>"log/${1##*/}.log" & }

# certify NAME SUBJECT [FLAGS]
certify() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -out "$1.crt" -keyout "$1.key" -subj "${@:2}" 2>/dev/null; }

make_certificates() {
  local issuer=()
  if [[ -n $NODE_INTERMEDIATE_CA ]]; then
    certify root /CN=company
    issuer=(-CA root.crt -CAkey root.key)
  fi
  certify ca /CN=kubernetes -addext keyUsage=keyCertSign "${issuer[@]}"
  certify admin /O=system:masters/CN=admin -CA ca.crt -CAkey ca.key -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:$address
}

start_control_plane() {
  {
    kubectl config set-cluster node --server "$API_SERVER" --certificate-authority ca.crt
    kubectl config set-credentials admin --client-certificate admin.crt --client-key admin.key
    kubectl config set-context node --cluster node --user admin
    kubectl config use-context node
  } >/dev/null
  start "$TENET_PROGRAMS/tenet/tenet" --data-dir /run/store
  start kube-apiserver --advertise-address $address --secure-port 443 --service-cluster-ip-range $services --etcd-servers http://127.0.0.1:2379 \
    --tls-cert-file admin.crt --tls-private-key-file admin.key --client-ca-file ca.crt --authorization-mode RBAC \
    --service-account-issuer node --service-account-key-file admin.crt --service-account-signing-key-file admin.key \
    --enable-admission-plugins OwnerReferencesPermissionEnforcement --kubelet-preferred-address-types InternalIP
  retry kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false --root-ca-file ca.crt --flex-volume-plugin-dir /run/plugins
  start kube-scheduler --kubeconfig "$KUBECONFIG" --secure-port 0 --leader-elect=false
}

# Answers are cached for 30 s, also those that say "no such name".
start_dns() {
  cat >Corefile <<END
. {
  cache 30
  kubernetes cluster.local in-addr.arpa ip6.arpa {
    kubeconfig $KUBECONFIG
    ttl 30
  }
}
END
  start coredns
}

start_kubelet() {
  mkdir cni
  cat >cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [
  {"type": "bridge", "bridge": "pods", "ipam": {"type": "host-local", "subnet": "$link", "rangeStart": "$first_pod"}}]}
END
  cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
restrict_oom_score_adj = true
sandbox_image = "registry.example.com/etcd:3.5"
cni.bin_dir = "$tools/debian/usr/lib/cni"
cni.conf_dir = "$NODE/cni"
END
  cat >kubelet.yaml <<END
kind: KubeletConfiguration
apiVersion: kubelet.config.k8s.io/v1beta1
clusterDomain: cluster.local
clusterDNS: ["$address"]
resolvConf: ""
authentication: {webhook: {enabled: false}, anonymous: {enabled: true}}
authorization: {mode: AlwaysAllow}
# These leave the machine as it is.
protectKernelDefaults: true
makeIPTablesUtilChains: false
oomScoreAdj: 0
volumePluginDir: /run/plugins
# These take it as it is.
failSwapOn: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
END
  start containerd --config containerd.toml
  retry ctr version
  start kubelet --kubeconfig "$KUBECONFIG" --config kubelet.yaml --node-ip $address --housekeeping-interval 1m
}

# Each serves one claim, once.
add_volumes() {
  local volume
  mkdir -p volumes/v{1..160}
  for volume in volumes/*; do
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: ${volume#*/}}
spec:
  accessModes: [ReadWriteOnce, ReadWriteMany]
  capacity: {storage: 16Gi}
  local: {path: $NODE/$volume}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node]}]}]}}
END
  done | kubectl create --validate=false --filename - >/dev/null
}

if (($$ != 1)); then
  isolate "$@"
  exit
fi

# As process 1, this takes all others with it when it ends.
trap 'exit 130' INT TERM
cd "$NODE"
export CACHE=$HOME/.cache HOME=$NODE KUBECONFIG=$NODE/kubeconfig GOGC=400
# Pods have cgroups of their own, so this lets them go before the control plane and the command.
renice 5 $$ >/dev/null
prepare_machine
make_certificates
start_control_plane
start_dns
start_kubelet
add_volumes
retry kubectl wait --for condition=Ready node/node
"$@" &
wait $!

# Process 1 of the node; up.sh starts it inside new namespaces. When it ends, the kernel ends everything in them.
. "$(dirname "$0")/common.sh"
[ $$ = 1 ] || { echo "only up.sh starts this" >&2; exit 1; }
PKI=$RUN/pki
hostname node-1
kubectl() { "$LAB/bin/kubectl" --kubeconfig "$PKI/admin.conf" "$@"; }

# Files: the machine's are read-only here; /var/lib, /var/log and /run are the node's own.
mount --bind "$LAB" "$LAB"; cd "$RUN"
mkdir -p var/{lib,log} etc/{cni,sysctl} "etc/registries/$REGISTRY"
mount --bind "$RUN/var/lib" /var/lib; mount --bind "$RUN/var/log" /var/log; mount -t tmpfs none /run
echo "127.0.0.1 localhost node-1" > etc/hosts; echo "nameserver 127.0.0.1" > etc/resolv.conf
mount --bind etc/hosts /etc/hosts; mount --bind etc/resolv.conf /etc/resolv.conf
mount -o remount,bind,ro /
export TMPDIR=/run HOME=$RUN

# Cgroups: only the subtree is visible, as the root.
umount -R -l /sys
mount -t sysfs none /sys; mount -o remount,bind,ro /sys
mount -t tmpfs none /sys/fs/cgroup
for controller in $CONTROLLERS; do
  mkdir "/sys/fs/cgroup/$controller"
  mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$controller"
  echo 1 > "/sys/fs/cgroup/$controller/node/cgroup.procs"
done

# Kernel settings: read-only, but for this namespace's network. The kubelet insists on six machine-wide values;
# it is shown plain files that hold them, and protectKernelDefaults keeps it from writing any.
mount --bind /proc/sys /proc/sys; mount --bind /proc/sys/net /proc/sys/net; mount -o remount,bind,ro /proc/sys
for want in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
            kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  name=${want%=*}; echo "${want#*=}" > "etc/sysctl/${name//\//.}"; mount --bind "etc/sysctl/${name//\//.}" "/proc/sys/$name"
done
mount --bind /dev/null /dev/kmsg   # the machine's kernel log is not this node's
mount --make-rshared /

# Network: no link to the machine, no default route.
ip link set lo up
ip link add eth0 type bridge; ip addr add $NODE_IP/32 dev eth0; ip link set eth0 up
ip route add 10.96.0.0/16 dev eth0 src $NODE_IP
echo 1 > /proc/sys/net/ipv4/ip_forward
cat > etc/cni/10-pods.conflist <<JSON
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "10.244.0.0/22"}}]}
JSON

# The registry starts empty; push.sh fills it. A wrong tag is "not found".
echo '{version: 0.1, http: {addr: "127.0.0.1:5000"}, storage: {filesystem: {rootdirectory: /var/lib/registry}}}' > etc/registry.yaml
printf '%s\n' 'server = "http://127.0.0.1:5000"' '[host."http://127.0.0.1:5000"]' > "etc/registries/$REGISTRY/hosts.toml"
cat > etc/containerd.toml <<TOML
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs", "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper", "io.containerd.snapshotter.v1.zfs"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "$REGISTRY/library/pause:3.10"
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
  stats_collect_period = 60
  cni = {bin_dir = "$LAB/debian/usr/lib/cni", conf_dir = "$RUN/etc/cni"}
  registry = {config_path = "$RUN/etc/registries"}
TOML
cat > etc/kubelet.yaml <<YAML
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: $PKI/ca.crt}}
tlsCertFile: $PKI/kubelet.crt
tlsPrivateKeyFile: $PKI/kubelet.key
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
volumePluginDir: /var/lib/kubelet/volume-plugins
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
cgroupDriver: cgroupfs
protectKernelDefaults: true
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
failSwapOn: false
makeIPTablesUtilChains: false
maxPods: 200
# The disk and the memory are the machine's: no eviction and no image collection because of them.
evictionHard: {memory.available: "0%", nodefs.available: "0%", imagefs.available: "0%"}
imageGCHighThresholdPercent: 100
YAML
cat > etc/proxy.yaml <<YAML
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: {kubeconfig: $PKI/proxy.conf}
mode: nftables
clusterCIDR: 10.244.0.0/22
oomScoreAdj: 0
conntrack: {maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s}
YAML

start() { "$@" > "log/$1.log" 2>&1 & }
start docker-registry serve etc/registry.yaml
start containerd --config etc/containerd.toml
start etcd --data-dir /var/lib/etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 --advertise-client-urls http://127.0.0.1:2379
start kube-apiserver --etcd-servers=http://127.0.0.1:2379 --advertise-address=$NODE_IP --service-cluster-ip-range=10.96.0.0/16 \
  --tls-cert-file="$PKI/apiserver.crt" --tls-private-key-file="$PKI/apiserver.key" --client-ca-file="$PKI/ca.crt" --authorization-mode=Node,RBAC \
  --service-account-issuer=https://kubernetes.default.svc --service-account-key-file="$PKI/accounts.key" --service-account-signing-key-file="$PKI/accounts.key" \
  --kubelet-client-certificate="$PKI/apiserver.crt" --kubelet-client-key="$PKI/apiserver.key" --kubelet-certificate-authority="$PKI/ca.crt" \
  --kubelet-preferred-address-types=InternalIP --allow-privileged=false --profiling=false
wait_for 60 containerd ctr version
touch started
wait_for 180 "the API server" kubectl get --raw /readyz
start kube-controller-manager --kubeconfig="$PKI/controllers.conf" --secure-port=0 --leader-elect=false --use-service-account-credentials \
  --service-account-private-key-file="$PKI/accounts.key" --root-ca-file="$PKI/ca.crt"
start kube-scheduler --kubeconfig="$PKI/scheduler.conf" --secure-port=0 --leader-elect=false
start kubelet --config=etc/kubelet.yaml --kubeconfig="$PKI/kubelet.conf" --node-ip=$NODE_IP --housekeeping-interval=30s
start kube-proxy --config=etc/proxy.yaml
. "$KIT/volumes.sh"
start provision_volumes
start reclaim_volumes
start expand_volumes
wait

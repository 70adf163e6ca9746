# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Kubernetes as kubeadm installs it: real kubelets and containerd, the control plane and etcd in static pods on n1 to n3,
# and the worker n4. Each host reaches the API through its own HAProxy. There is no kube-proxy, no DNS, and no route
# between the pods of different hosts.
hosts=(n1 n2 n3 n4)
image=kubeadm
files=(/opt/shop.yaml)
groups=(k8s_nodes)
service=kubelet
runbook=kubernetes-reboot-nodes
settings=()
# A node that is silent stays ready for 50s.
failover=50

written_hosts() { printf '%s\n' n1 n2 n3; }

set_up() {
    local host command
    sed -i '/^k8s_nodes/a k8s_control = "n1 n2 n3"' "$BED/cluster.toml"
    on_all configure
    on n1 create
    command=$(as_root n1 'kubeadm token create --print-join-command')
    for host in n2 n3 n4; do
        as_root "$host" "join_cluster $command" >"$BED/$host/join.log" 2>&1 || fail "$host did not join; see $BED/$host/join.log"
    done
    on n1 deploy
    as_root n1 'cat /etc/kubernetes/pki/ca.crt' >"$BED/client/ca.pem"
    as_root n1 'credential client-certificate-data' >"$BED/client/member.pem"
    as_root n1 'credential client-key-data' >"$BED/client/member.key"
    # A reboot of 4s is too short to show an outage.
    echo 25 >"$BED/off"
}

configure() {
    mkdir -p /etc/containerd /etc/cni/net.d
    # The machine's cgroup2 may have no controllers, and root may lack the right to lower an OOM score.
    cat >/etc/containerd/config.toml <<-END
	version = 2
	[plugins."io.containerd.grpc.v1.cri"]
	sandbox_image = "localhost/pause:3.10.1"
	disable_cgroup = true
	disable_apparmor = true
	restrict_oom_score_adj = true
	cni.bin_dir = "/usr/lib/cni"
	END
    cat >/etc/cni/net.d/10-pods.conflist <<-END
	{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0", "isGateway": true,
	  "ipam": {"type": "host-local", "dataDir": "/run/cni-addresses", "subnet": "10.79.${name#n}.0/24"}}]}
	END
    cat >/etc/haproxy/haproxy.cfg <<-END
	global
	  maxconn 500
	  nbthread 1
	listen api
	  bind 127.0.0.1:8443
	  timeout connect 3s
	  timeout client 1h
	  timeout server 1h
	  retries 3
	  option redispatch 1
	  option httpchk GET /readyz
	  default-server check check-ssl verify none inter 3s fall 2 rise 1 on-marked-down shutdown-sessions
	$(each_host '  server %n %a:6443' | tr , '\n' | head -n 3)
	END
    # As in the packages of Kubernetes.
    cat >/etc/systemd/system/kubelet.service <<-'END'
	[Unit]
	After=containerd.service
	[Service]
	EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
	ExecStart=/usr/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
	Restart=always
	RestartSec=10
	StartLimitInterval=0
	[Install]
	WantedBy=multi-user.target
	END
    # Without a default route, kubeadm and the API server cannot choose an address. This one leads nowhere.
    printf '%s\n' '[Service]' "ExecStartPre=/usr/sbin/ip route replace default via 10.77.0.254" |
        install -D /dev/stdin /etc/systemd/system/containerd.service.d/route.conf
    systemctl daemon-reload
    systemctl enable kubelet
    systemctl enable --now containerd haproxy
    ctr --namespace k8s.io images import /opt/pod-images.tar
}

create() {
    cat >/root/kubeadm.yaml <<-END
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: InitConfiguration
	certificateKey: $(certificate_key)
	nodeRegistration: {imagePullPolicy: Never}
	skipPhases: [addon]
	---
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: ClusterConfiguration
	kubernetesVersion: v1.34.3
	imageRepository: localhost
	controlPlaneEndpoint: 127.0.0.1:8443
	encryptionAlgorithm: ECDSA-P256
	proxy: {disabled: true}
	dns: {disabled: true}
	etcd: {local: {imageTag: 3.5.16-0}}
	---
	apiVersion: kubelet.config.k8s.io/v1beta1
	kind: KubeletConfiguration
	cgroupDriver: cgroupfs
	cgroupsPerQOS: false
	enforceNodeAllocatable: [none]
	localStorageCapacityIsolation: false
	failSwapOn: false
	oomScoreAdj: 0
	imageGCHighThresholdPercent: 100
	evictionHard: {nodefs.available: 0%, imagefs.available: 0%, nodefs.inodesFree: 0%}
	END
    kubeadm init --config /root/kubeadm.yaml --upload-certs --ignore-preflight-errors=SystemVerification,NumCPU
}

certificate_key() { echo "$password" | sha256sum | cut -c-64; }

# join_cluster COMMAND…
join_cluster() {
    [ "$name" = n4 ] || set -- "$@" --control-plane --certificate-key "$(certificate_key)"
    "$@" --ignore-preflight-errors=SystemVerification,NumCPU
}

deploy() { ask_kubernetes apply -f /opt/shop.yaml; }

credential() { sed -n "s/^ *$1: //p" /etc/kubernetes/admin.conf | base64 -d; }

ask_kubernetes() { kubectl --kubeconfig=/etc/kubernetes/admin.conf "$@"; }

healthy() {
    [ "$name" != n4 ] || return 0
    curl -fs http://127.0.0.1:2381/health &&
        ask_kubernetes wait --for=condition=Ready --timeout=10s "${hosts[@]/#/node/}" &&
        ask_kubernetes rollout status --timeout=10s deployment/shop
}

# HAProxy only leads each kubelet to the API here, and has no admin socket.
adapt_inventory() { sed -i -e '/^\[systems.haproxy\]/d' -e '/^\(haproxy\|pool\)_nodes/d' "$1"; }

ask_etcd() {
    local pki=/etc/kubernetes/pki/etcd
    ask_kubernetes -n kube-system exec etcd-n1 -- etcdctl --cacert=$pki/ca.crt --cert=$pki/peer.crt --key=$pki/peer.key "$@"
}

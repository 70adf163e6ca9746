# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Kubernetes with the control plane and etcd on each host, as units. Every client needs a certificate, which on the hosts
# only root can read. The kubelet is a stand-in, see host/kubelet.py. Of the ways to restart, only quorate reboots the hosts.
image=conda
files=(/opt/kubelet.py /opt/shop.yaml)
groups=(k8s_control k8s_nodes)
service=kubelet
runbook=kubernetes-reboot-nodes
settings=()
# A node that is silent stays ready for 50s.
failover=50

set_up() {
    # shellcheck source=/dev/null
    (. "$here/etcd.sh" && on_all configure)
    on_all configure
    on n1 deploy
}

# launch UNIT COMMAND…
launch() {
    printf '%s\n' '[Service]' "ExecStart=${*:2}" Restart=always RestartSec=1 '[Install]' WantedBy=multi-user.target \
        >"/etc/systemd/system/$1.service"
    systemctl enable --now "$1"
}

configure() {
    local pki=/etc/kubernetes/pki
    local client=(--kubeconfig=/etc/kubernetes/admin.conf --secure-port=0)
    install_certificates $pki root
    ask_kubernetes config set-cluster shop --server=https://127.0.0.1:6443 --certificate-authority=$pki/ca.pem
    ask_kubernetes config set-credentials admin --client-certificate=$pki/member.pem --client-key=$pki/member.key
    ask_kubernetes config set-context shop --cluster=shop --user=admin
    ask_kubernetes config use-context shop
    # Each API server knows all members of etcd, as with kubespray. So it still works while its host's member is down.
    launch kube-apiserver kube-apiserver --advertise-address="$address" --service-cluster-ip-range=10.78.0.0/24 \
        --etcd-servers="$(each_host https://%a:2379)" --{etcd-cafile,client-ca-file}=$pki/ca.pem \
        --{etcd-certfile,tls-cert-file,service-account-key-file}=$pki/member.pem \
        --{etcd-keyfile,tls-private-key-file,service-account-signing-key-file}=$pki/member.key \
        --service-account-issuer=https://localhost --disable-admission-plugins=ServiceAccount
    await ask_kubernetes get --raw /readyz
    launch kube-controller-manager kube-controller-manager "${client[@]}" \
        --controllers=deployment,replicaset,statefulset,daemonset,disruption,nodelifecycle
    launch kube-scheduler kube-scheduler "${client[@]}"
    # `quorate init` looks for a process of this name.
    ln -s /usr/bin/python3 /usr/bin/kubelet
    launch kubelet kubelet /opt/kubelet.py
}

deploy() { ask_kubernetes apply -f /opt/shop.yaml; }

ask_kubernetes() { kubectl --kubeconfig=/etc/kubernetes/admin.conf "$@"; }

healthy() {
    systemctl is-active etcd &&
        ask_kubernetes wait --for=condition=Ready --timeout=10s "${hosts[@]/#/node/}" &&
        ask_kubernetes rollout status --timeout=10s deployment/shop
}

own_restart() { ask_kubernetes drain "$name" && manage restart && ask_kubernetes uncordon "$name"; }

boot_ids() {
    local host
    for host in "${hosts[@]}"; do as_root "$host" 'cat /proc/sys/kernel/random/boot_id'; done
}

# A node stays ready while its member of etcd is down. The reboot of another host would cost etcd its quorum.
before_degraded() {
    as_root n3 'systemctl stop etcd'
    boots=$(boot_ids)
}
judge_degraded() { [ "$1" = 4 ] && [ "$(boot_ids)" = "$boots" ]; }
after_degraded() { as_root n3 'systemctl start etcd'; }

# To quorate, n1 is the only host of the control plane, and n2 a worker. Both must reboot, and n3 must not.
arrange_single_control() {
    sed -i -e 's/^k8s_control = .*/k8s_control = "n1"/' -e '/^\[systems.kubernetes\]/a api-may-pause = true' "$BED/cluster.toml"
    settings=('targets=n[1-2]')
    boots=$(boot_ids)
}
judge_single_control() { [ "$1" = 0 ] && [ "$(boot_ids | grep -Fx "$boots")" = "$(tail -n 1 <<<"$boots")" ]; }

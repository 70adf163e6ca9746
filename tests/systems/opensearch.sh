# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `run` share these
# Three nodes of OpenSearch; each holds data and can be master. `opensearch-install` on a host changes its version.
# The build from conda-forge has no security plugin, so there is neither TLS nor a password.
files=(/usr/lib/systemd/system/opensearch.service /usr/sbin/opensearch-install)
module=elasticsearch
groups=(es_nodes)
runbook=elasticsearch-rolling-restart
settings=()
upgrade_runbook=elasticsearch-upgrade
upgrade="opensearch-install 3.5.0"
# A node that is silent stays in the cluster for 30s (three checks of 10s each).
failover=45

set_up() {
    on_all configure
    on n1 add_index
}

configure() {
    opensearch-install 2.19.1
    install -d -g opensearch -m 750 /etc/opensearch
    cat >/etc/opensearch/opensearch.yml <<-END
	cluster.name: shop
	node.name: $name
	network.host: 0.0.0.0
	network.publish_host: $address
	discovery.seed_hosts: [$(each_host %n)]
	cluster.initial_cluster_manager_nodes: [$(each_host %n)]
	path.data: /var/lib/opensearch
	path.logs: /var/lib/opensearch
	# The kernel of the machine may allow too few mappings.
	node.store.allow_mmap: false
	END
    systemctl enable --now opensearch
    await healthy
    # The nodes found each other; from now on, each joins a cluster that is there.
    sed -i /initial_cluster_manager_nodes/d /etc/opensearch/opensearch.yml
}

add_index() {
    curl -fsS -X PUT --json '{"settings": {"number_of_shards": 3, "number_of_replicas": 1}}' localhost:9200/writes
}

healthy() { curl -fsS -m 10 'localhost:9200/_cat/health?h=status,node.total' | grep 'green 3'; }

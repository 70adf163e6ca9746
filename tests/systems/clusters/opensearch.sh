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

# Tells one start of the unit on this host from the next.
opensearch_start() { as_root "$1" 'systemctl show -p InvocationID opensearch'; }

ask_cluster() { curl -fsS -m 60 "localhost:9200/_cluster/$1" "${@:2}"; }

hold_data_only() {
    echo 'node.roles: [data]' >>/etc/opensearch/opensearch.yml
    manage restart
}

# Every shard has a copy on another host, but only n1 can be master.
arrange_degraded() {
    local host
    # The two must give up their votes first, or n1 would be left without a majority.
    as_root n1 "ask_cluster 'voting_config_exclusions?node_names=n2,n3' -X POST"
    for host in n2 n3; do as_root "$host" 'hold_data_only; await_health'; done
    as_root n1 "ask_cluster 'voting_config_exclusions?wait_for_removal=false' -X DELETE"
}
before_degraded() { start=$(opensearch_start n1); }
judge_degraded() { [ "$1" = 4 ] && [ "$(opensearch_start n1)" = "$start" ]; }

allow_allocation() { ask_cluster settings -X PUT --json '{"transient": {"cluster.routing.allocation.enable": "all"}}'; }
cluster_settings() { as_root n1 "ask_cluster 'settings?flat_settings=true'"; }

# The value is the default and restricts nothing. But it outranks a persistent one, and it is the operator's.
arrange_transient() { as_root n1 allow_allocation; }
before_transient() { start=$(opensearch_start n1) found=$(cluster_settings); }
judge_transient() { [ "$1" = 0 ] && [ "$(opensearch_start n1)" != "$start" ] && [ "$(cluster_settings)" = "$found" ]; }

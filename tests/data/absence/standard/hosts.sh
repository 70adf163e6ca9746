# shellcheck shell=sh
# Sets up the hosts n1 to n3 of the module $module in the current folder, inside namespaces that the caller has made.
# All that the stand-ins know is in `state`, and they add each change to `changes`.
mkdir bin state
cp "$here"/bin/* "$here"/../../no_ports/* "$here/$module"/bin/* bin
cp -r "$here"/../../samples/ceph/16.2/healthy ceph
cp "$here"/../../samples/opensearch/healthy.txt opensearch.txt
cp "$here"/../../samples/patroni/3.0.2/streaming.txt patroni.txt
{
    echo "name = 'stored'"
    cat "$here/$module/cluster.toml"
    for host in n1 n2 n3; do printf '%s\n' "[nodes.$host]" "connection = 'local'" "environment.HOST = '$host'"; done
} >cluster.toml
: >changes
# Without /run/systemd/system no unit is watched for a crash, which would take 25s.
for folder in /run /var/tmp; do mount -t tmpfs none $folder; done
mkdir -p state/notes /run/quorate-haproxy
mount --bind state/notes /run/quorate-haproxy
unset QUORATE_INVENTORY
export STATE="$PWD/state" QUORATE_JOURNAL="$PWD/journal" PATH="$PWD/bin:/usr/bin:/bin"

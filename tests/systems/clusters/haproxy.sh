# shellcheck shell=bash disable=SC2034,SC2154 # `bed` and `balancers` share these
# Two balancers, each with an Alertmanager of its own, before three web servers. `balancers` gives them their pools.
hosts=(lb1 lb2 web{1..3})
image=fleet

address() {
    case $1 in
    web*) echo "10.77.0.1${1#web}" ;;
    lb*) echo "10.77.0.2${1#lb}" ;;
    esac
}

configure() {
    if [[ $name = lb* ]]; then
        cp /etc/haproxy/haproxy.cfg /root
        echo 'ARGS="--cluster.listen-address="' >/etc/default/prometheus-alertmanager
        echo '{route: {receiver: none}, receivers: [{name: none}]}' >/etc/prometheus/alertmanager.yml
        systemctl enable --now haproxy prometheus-alertmanager
        return
    fi
    # While /run/warming exists, the site listens but does not work.
    echo 'server { listen 80; if (-f /run/warming) { return 503; } location / { return 200; } }' >/etc/nginx/sites-enabled/default
    sed -i 's/^worker_processes .*/worker_processes 1;/' /etc/nginx/nginx.conf
    printf '%s\n' '[Service]' 'ExecStart=socat tcp-listen:9999,fork,reuseaddr "exec:echo ready"' >/etc/systemd/system/agent.service
    systemctl enable --now nginx
    systemctl start agent
}

healthy() { if [[ $name = lb* ]]; then ask_alertmanager config show; else curl -fsS localhost; fi; }

ask_haproxy() { echo "$1" | socat stdio /run/haproxy/admin.sock; }
ask_alertmanager() { amtool --alertmanager.url=http://localhost:9093 "$@"; }

# serve SERVER-OPTIONS [LINE…]: a new HAProxy with the pool `web`. Each %a in the options is the server's address.
serve() {
    local host
    {
        cat /root/haproxy.cfg
        printf '%s\n' 'listen web' ' bind :80' ' retries 0' "${@:2}"
        for host in web{1..3}; do echo " server $host ${1//%a/$(address "$host")}"; done
    } >/etc/haproxy/haproxy.cfg
    rm -rf /run/quorate-haproxy
    systemctl reset-failed
    systemctl restart haproxy
    await eval '! ask_haproxy "show stat -1 4 -1" | grep "UP [0-9]"'
}

state() { ask_haproxy 'show stat -1 4 -1' | awk -F, -v name="$1" '$2 == name { print $18 }'; }

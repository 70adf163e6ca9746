# What `quorate init` asks every host, as lines KEY=VALUE. The modules know what these names mean.
for name in $(uname -n) $(hostname -f 2>/dev/null); do echo "name=$name"; done
for address in $(hostname -I 2>/dev/null); do echo "address=$address"; done
# An interface's further addresses may float between hosts.
ip -o -4 address show 2>/dev/null | awk 'seen[$2]++ { sub("/.*", "", $4); print "further-address=" $4 }'
if [ -d /run/systemd/system ]; then
    units=$(systemctl list-units --type=service --plain --no-legend --full) &&
        echo "$units" | awk 'NF { print "unit=" $1 }' || failed=yes
    # These links are the enabled units. `systemctl list-unit-files` takes systemd most of a second.
    for link in /etc/systemd/system/*.wants/*.service /etc/systemd/system/*.requires/*.service; do
        case ${link##*/} in *@*) continue ;; esac
        # A masked unit leads to /dev/null.
        if [ -f "$link" ] && [ ! -c "/etc/systemd/system/${link##*/}" ]; then echo "unit=${link##*/}"; fi
    done
else
    for link in /etc/rc[23].d/S*; do echo "unit=${link##*/S??}"; done
fi
# The first use of podman creates its storage.
if [ -d /run/libpod ] || [ -d /var/lib/containers/storage ]; then podman ps --all --format 'podman={{.Names}}' 2>/dev/null; fi
# A client would wake a daemon that is stopped behind its socket.
if [ -e /run/docker.pid ]; then docker ps --all --format 'docker={{.Names}}' 2>/dev/null; fi
[ -z "${failed:-}" ]

# What `quorate init` asks every host, as lines KEY=VALUE. The modules know what these names mean.
for name in $(uname -n) $(hostname -f 2>/dev/null); do echo "name=$name"; done
for address in $(hostname -I 2>/dev/null); do echo "address=$address"; done
if [ -d /run/systemd/system ]; then
    systemctl list-units --type=service --plain --no-legend --full | awk '{ print "unit=" $1 }'
    systemctl list-unit-files --type=service --no-legend --full | awk '$2 == "enabled" && $1 !~ /@[.]/ { print "unit=" $1 }'
else
    for link in /etc/rc[23].d/S*; do echo "unit=${link##*/S??}"; done
fi
# The first use of podman creates its storage.
if [ -d /run/libpod ] || [ -d /var/lib/containers/storage ]; then podman ps --all --format 'podman={{.Names}}' 2>/dev/null; fi
# A client would wake a daemon that is stopped behind its socket.
if [ -e /run/docker.pid ]; then docker ps --all --format 'docker={{.Names}}' 2>/dev/null; fi
true

"""Watches the members of every system from the hosts' network, without quorate."""
import ctypes
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .bed import Bed

INTERVAL = 0.3
PATIENCE = 1.5
# Each member is down when its first port is closed, and back when it is ready at the second.
PORTS = {
    "etcd": (2379, 2379), "patroni": (8008, 5432), "redis": (6379, 6379), "sentinel": (26379, 26379), "nginx": (80, 80),
    "app": (8080, 8080),
}
Member = tuple[str, str]


class Watch:
    """Calls `changed(system, host, is_up)` from its own thread."""

    def __init__(self, bed: Bed, changed: Callable[[str, str, bool], None]) -> None:
        self.changed = changed
        layout = {**bed.layout, "sentinel": bed.layout.get("redis", ())}
        self.is_up = {(system, host): True for system in PORTS for host in layout.get(system, ())}
        self.addresses = {host: bed.address(host) for _, host in self.is_up}
        name, cgroup, self.password = bed("run", "printenv", "NAME", "CGROUP", "BED_PASSWORD").split()
        self.network = Path("/run/netns", name)
        self.balancer = Path(cgroup, "lb1/system/init.scope/cgroup.procs") if "haproxy" in layout else None
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.keep_watching, daemon=True)
        self.thread.start()

    def stop(self) -> None:
        self.over.set()
        self.thread.join()

    def keep_watching(self) -> None:
        # The threads that this one starts inherit its network.
        with self.network.open() as network:
            if ctypes.CDLL(None).setns(network.fileno(), 0):
                raise OSError("cannot enter the hosts' network")
        with ThreadPoolExecutor(len(self.is_up)) as pool:
            while not self.over.wait(INTERVAL):
                out_of_pool = self.out_of_pool()
                found = dict(zip(self.is_up, pool.map(self.answers, self.is_up)))
                found.update({("nginx", host): False for host in out_of_pool})
                # A member that is back in the same round may have made room for the one that left.
                for member, is_up in sorted(found.items(), key=lambda it: not it[1]):
                    if is_up != self.is_up[member]:
                        self.is_up[member] = is_up
                        self.changed(*member, is_up)

    def answers(self, member: Member) -> bool:
        system, host = member
        ports = PORTS[system][:1] if self.is_up[member] else set(PORTS[system])
        try:
            for port in ports:
                with socket.create_connection((self.addresses[host], port), PATIENCE) as connection:
                    if system == "redis" and not self.is_up[member]:
                        connection.sendall(f"AUTH {self.password}\r\nINFO replication\r\nQUIT\r\n".encode())
                        said = connection.makefile().read()
                        return "role:master" in said or "master_link_status:up" in said
                    # A socket accepts visitors whether or not its application works.
                    if system == "app":
                        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
                        return b" 200 " in connection.recv(64)
        except OSError:
            return False
        return True

    def out_of_pool(self) -> list[str]:
        if self.balancer is None:
            return []
        try:
            with socket.socket(socket.AF_UNIX) as connection:
                connection.connect(f"/proc/{self.balancer.read_text().split()[0]}/root/run/haproxy/admin.sock")
                connection.sendall(b"show stat -1 4 -1\n")
                rows = [line.split(",") for line in connection.makefile() if line.startswith("web,")]
        except OSError:
            # HAProxy is being reloaded.
            return [host for (system, host), is_up in self.is_up.items() if system == "nginx" and not is_up]
        return [row[1] for row in rows if not row[17].startswith("UP")]


def wait_until(condition: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True

"""Sets a night's hosts up, and makes their inventory as a user would."""
from pathlib import Path

from .bed import Bed, BedError
from .draw import Night
from .jobs import unlisted
from .terminal import SUDO_PASSWORD, Command


def install(night: Night, bed: Bed) -> None:
    bed("up", "mixed")
    if "not-enabled" in night.traits:
        bed.on_each(night.servers[1:], "systemctl disable app")
    if "password" in night.traits:
        everywhere = {host for hosts in bed.layout.values() for host in hosts}
        bed.on_each(everywhere, f"echo ops:{SUDO_PASSWORD} | chpasswd; sed -i s/NOPASSWD:// /etc/sudoers.d/ops")
    if "bastion" in night.traits:
        with (bed.folder / "ssh_config").open("a") as file:
            file.write("Host n* lb1\n  ProxyJump gw1\n")


def make_inventory(night: Night, bed: Bed, folder: Path, is_stale: bool) -> None:
    """`quorate init`, with Redis's password and limits that suit hosts which boot in seconds."""
    hosts = {host for hosts in bed.layout.values() for host in hosts} - {unlisted(night) if is_stale else "n9"}
    inventory = folder / "cluster.toml"
    inventory.unlink(missing_ok=True)
    command = Command(bed, folder, ["quorate", "init", *sorted(hosts)], "operator", "password" in night.traits)
    if command.finish() or not inventory.exists():
        raise BedError(f"quorate init failed: {command.summary}")
    text = inventory.read_text()
    for system, line in (("redis", 'password = { env = "BED_PASSWORD" }'), ("haproxy", 'return-limit = "30s"')):
        text = text.replace(f"\n[systems.{system}]\n", f"\n[systems.{system}]\n{line}\n")
    limited = 'reboot-limit = "90s"\n' + text
    checked = with_health_check(limited, sorted(hosts & {*night.servers})) if "health-check" in night.traits else limited
    # Version 0.4.0 has no health checks, and 0.3.0 no limit.
    for attempt in (checked, limited, text):
        inventory.write_text(attempt)
        if not Command(bed, folder, ["quorate", "inventory", "show"], "operator", False).finish():
            break
    if is_stale and "host-gone" in night.traits:
        bed("kill", "n9")


def with_health_check(inventory: str, hosts: list[str]) -> str:
    header = "\n[services.app]\n"
    if header not in inventory:
        inventory += f'{header}on = "{",".join(hosts)}"\n'
    elif "\nworks = " in inventory.partition(header)[2].partition("\n[")[0]:
        return inventory
    return inventory.replace(header, f'{header}works = "curl -fsS -m 4 localhost:8080"\n')

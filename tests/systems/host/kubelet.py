"""Stands in for the kubelet, which would need a container runtime and images.

It reports the node as ready, with the host's boot id. A pod runs at once, is ready after START_UP, and ends as soon as
it is told to. Scheduling, evictions and rollouts are left to the real control plane.
"""

import http.client
import json
import socket
import ssl
import sys
import time
from pathlib import Path
from typing import Any

# Longer than the reboot of a node with its checks, about 40s. A faster start would hide a drain that comes too early.
START_UP = 60.0
HEARTBEAT = 5.0

NODE = socket.gethostname()
# One file for each running pod. As containers do, they outlast a restart of the kubelet, but not a reboot.
RUNNING = Path("/run/pods")
TLS = ssl.create_default_context(cafile="/etc/kubernetes/pki/ca.pem")
TLS.load_cert_chain("/etc/kubernetes/pki/member.pem", "/etc/kubernetes/pki/member.key")

Object = dict[str, Any]


def ask(method: str, path: str, body: Object | None = None) -> Object:
    connection = http.client.HTTPSConnection("127.0.0.1", 6443, timeout=5, context=TLS)
    kind = "application/strategic-merge-patch+json" if method == "PATCH" else "application/json"
    try:
        connection.request(method, f"/api/v1/{path}", json.dumps(body) if body else None, {"Content-Type": kind})
        answer = connection.getresponse()
        text = answer.read()
    finally:
        connection.close()
    if answer.status >= 300:
        raise http.client.HTTPException(f"{method} {path}: {text.decode()}")
    result: Object = json.loads(text)
    return result


def report_node() -> None:
    if not ask("GET", f"nodes?fieldSelector=metadata.name%3D{NODE}")["items"]:
        ask("POST", "nodes", {"metadata": {"name": NODE, "labels": {"kubernetes.io/hostname": NODE}}})
    now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
    status = {
        "capacity": {"cpu": "1", "memory": "1Gi", "pods": "110"},
        "conditions": [{"type": "Ready", "status": "True", "reason": "KubeletReady", "lastHeartbeatTime": now}],
        "nodeInfo": {"bootID": Path("/proc/sys/kernel/random/boot_id").read_text().strip()},
    }
    ask("PATCH", f"nodes/{NODE}/status", {"status": status})


def tend(pod: Object) -> None:
    metadata = pod["metadata"]
    path = f"namespaces/{metadata['namespace']}/pods/{metadata['name']}"
    mark = RUNNING / metadata["uid"]
    if "deletionTimestamp" in metadata:
        ask("DELETE", f"{path}?gracePeriodSeconds=0")
        mark.unlink(missing_ok=True)
        return
    if not mark.exists():
        mark.touch()
    ready = time.time() - mark.stat().st_mtime >= START_UP
    reported = {condition["type"]: condition["status"] for condition in pod["status"].get("conditions", [])}
    if reported.get("Ready") == str(ready):
        return
    containers = [
        {"name": container["name"], "image": container["image"], "ready": ready, "state": {"running": {}}}
        for container in pod["spec"]["containers"]
    ]
    conditions = [{"type": "Ready", "status": str(ready)}]
    status = {"phase": "Running", "conditions": conditions, "containerStatuses": containers}
    ask("PATCH", f"{path}/status", {"status": status})


def main() -> None:
    RUNNING.mkdir(exist_ok=True)
    next_report = 0.0
    while True:
        try:
            if time.monotonic() >= next_report:
                report_node()
                next_report = time.monotonic() + HEARTBEAT
            for pod in ask("GET", f"pods?fieldSelector=spec.nodeName%3D{NODE}")["items"]:
                tend(pod)
        except (OSError, http.client.HTTPException) as error:
            print(error, file=sys.stderr)
        time.sleep(0.5)


if __name__ == "__main__":
    main()

"""Stands in for Prometheus and for a pager, on both sides of a real Alertmanager.

    prometheus.py ALERTMANAGER-ADDRESS NAME=ADDRESS...

While a host is down, the alert InstanceDown fires with instance="NAME:9100" and severity="warning". Alertmanager sends
the alerts that no silence covers back to the pager.

SIGTERM ends it. The last line tells how many alerts fired, and how many of them paged.
"""
import http.client
import json
import signal
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from http.server import BaseHTTPRequestHandler, HTTPServer

PAGER = ("10.77.0.254", 9099)
INTERVAL = 0.5
# An alert ends by itself so long after it was last sent.
VALIDITY = timedelta(seconds=30)

over = threading.Event()
pages: set[tuple[str, str]] = set()


class Pager(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        for alert in json.loads(self.rfile.read(int(self.headers["Content-Length"])))["alerts"]:
            pages.add((alert["labels"]["instance"], alert["startsAt"]))
            print(time.strftime("%T"), "paged for", alert["labels"]["instance"], file=sys.stderr)
        self.send_response_only(200)
        self.end_headers()


def is_up(address: str) -> bool:
    """No exporter runs, but a refusal comes from the host's kernel, and so is prompt even on a busy machine."""
    try:
        socket.create_connection((address, 9100), 1.5).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return True


def send(alertmanager: str, name: str, start: datetime, end: datetime) -> bool:
    labels = {"alertname": "InstanceDown", "instance": f"{name}:9100", "job": "node", "severity": "warning"}
    alert = {"labels": labels, "startsAt": start.isoformat(), "endsAt": end.isoformat()}
    connection = http.client.HTTPConnection(alertmanager, 9093, timeout=2)
    try:
        connection.request("POST", "/api/v2/alerts", json.dumps([alert]), {"Content-Type": "application/json"})
        return connection.getresponse().status == 200
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def watch(alertmanager: str, name: str, address: str) -> int:
    """Returns how many alerts Alertmanager has accepted for the host."""
    accepted: set[datetime] = set()
    start = None
    while not over.wait(INTERVAL):
        up = is_up(address)
        now = datetime.now(timezone.utc)
        if not up:
            start = start or now
            if send(alertmanager, name, start, now + VALIDITY):
                accepted.add(start)
        elif start and send(alertmanager, name, start, now):
            start = None
    return len(accepted)


def main() -> None:
    signal.signal(signal.SIGTERM, lambda *_: over.set())
    threading.Thread(target=HTTPServer(PAGER, Pager).serve_forever, daemon=True).start()
    hosts = [argument.split("=") for argument in sys.argv[2:]]
    with ThreadPoolExecutor(len(hosts)) as pool:
        watches = [pool.submit(watch, sys.argv[1], name, address) for name, address in hosts]
        # Only the main thread handles the signal, and only while it is awake.
        while not over.wait(INTERVAL):
            pass
    print(sum(done.result() for done in watches), len(pages))


if __name__ == "__main__":
    main()

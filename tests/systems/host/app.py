#!/usr/bin/python3 -S
"""A web service that no module knows. It tells each visitor on which start it is, and with which settings.

A bad release has a flaw, in the program or in the settings: `cannot-start`, `answers-500`, `quits` or `crashes`.
"""
import os
import socket
import threading
import time

FLAW = ""
LASTS_SECONDS = 15

with open("/etc/app.conf") as file:
    settings = dict(line.strip().split("=") for line in file)
flaw = FLAW or settings.get("flaw", "")
if flaw == "cannot-start":
    raise SystemExit("app: this release cannot start")
if flaw in ("quits", "crashes"):
    threading.Timer(LASTS_SECONDS, os._exit, [int(flaw == "crashes")]).start()
status = "500 Internal Server Error" if flaw == "answers-500" else "200 OK"
answer = f"HTTP/1.0 {status}\r\n\r\n{os.environ['INVOCATION_ID']} {settings['greeting']}\n".encode()
# Real services take a moment to start.
time.sleep(1)
with socket.socket(fileno=3) if "LISTEN_FDS" in os.environ else socket.create_server(("", 8080)) as server:
    while True:
        try:
            with server.accept()[0] as visitor:
                visitor.settimeout(1)
                visitor.recv(4096)
                visitor.sendall(answer)
        except OSError:
            pass

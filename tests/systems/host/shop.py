"""A small shop and its balancer, for hosts that have only Python.

    shop.py serve            answers on port 8080 with the status in /etc/shop.conf, read at its start and on SIGHUP
    shop.py ask              fails unless this host's shop answers with 200
    shop.py balance HOST…    answers on port 80 for the hosts in turn, except those that have the file /run/out

/run/shop.read has every configuration that the shop has read.
"""
import itertools
import signal
import sys
import urllib.error
import urllib.request
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Callable


def listen(port: int, answer: Callable[[str], int]) -> None:
    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.send_response(answer(self.path))
            self.end_headers()

    ThreadingHTTPServer(("", port), Handler).serve_forever()


def serve() -> None:
    read: list[str] = []

    def load(*_: object) -> None:
        read.append(Path("/etc/shop.conf").read_text())
        with open("/run/shop.read", "a") as log:
            log.write(read[-1])

    def answer(path: str) -> int:
        if path == "/in-pool":
            return 503 if Path("/run/out").exists() else 200
        return int(read[-1].split()[0])

    load()
    signal.signal(signal.SIGHUP, load)
    listen(8080, answer)


def get(host: str, path: str) -> int:
    try:
        return int(urllib.request.urlopen(f"http://{host}:8080{path}", timeout=2).status)
    except urllib.error.HTTPError as error:
        return error.code
    except OSError:
        return 502


def balance(hosts: list[str]) -> None:
    turns = itertools.cycle(hosts)

    def answer(path: str) -> int:
        # A stopped shop cannot say that it is out, so a restart under traffic would go unseen if 502 counted as out.
        for host in [next(turns) for _ in range(len(hosts) + 1)]:
            if pool.get(host, True):
                return get(host, path)
        return 503

    def follow_and_answer(path: str) -> int:
        for host in hosts:
            status = get(host, "/in-pool")
            if status != 502:
                pool[host] = status == 200
        return answer(path)

    pool: dict[str, bool] = {}
    listen(80, follow_and_answer)


if __name__ == "__main__":
    if sys.argv[1] == "serve":
        serve()
    elif sys.argv[1] == "ask":
        try:
            urllib.request.urlopen("http://localhost:8080/", timeout=2)
        except OSError as problem:
            sys.exit(str(problem))
    else:
        balance(sys.argv[2:])

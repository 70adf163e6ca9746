"""Visits the shop through its balancer, and tells how that went.

    visitors.py ADDRESS

RATE requests a second are sent, each once and on a new connection. Every SLOW_EVERY-th is a download of about three
seconds, so most web servers have one under way. A request has failed unless its whole answer arrives with status 200.

SIGTERM ends the visits. The last line tells how many requests there were, and how many failed.
"""
import http.client
import signal
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor

RATE = 10
# It shares no factor with the number of web servers, which take turns.
SLOW_EVERY = 7
# A visitor gives up after so long without an answer, as load.py does.
PATIENCE = 5.0


def visit(address: str, path: str) -> bool:
    connection = http.client.HTTPConnection(address, timeout=PATIENCE)
    try:
        connection.request("GET", path)
        answer = connection.getresponse()
        answer.read()
        problem = "" if answer.status == 200 else f"status {answer.status}"
    except (OSError, http.client.HTTPException) as error:
        problem = repr(error)
    finally:
        connection.close()
    if problem:
        print(time.strftime("%T"), path, problem, file=sys.stderr)
    return not problem


def main() -> None:
    over = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: over.set())
    visits: list[Future[bool]] = []
    began = time.monotonic()
    with ThreadPoolExecutor(int(RATE * PATIENCE * 2)) as pool:
        while not over.wait(max(0, began + len(visits) / RATE - time.monotonic())):
            visits.append(pool.submit(visit, sys.argv[1], "/" if len(visits) % SLOW_EVERY else "/slow"))
    print(len(visits), sum(not done.result() for done in visits))


if __name__ == "__main__":
    main()

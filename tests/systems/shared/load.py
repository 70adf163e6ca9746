#!/usr/bin/env python3
"""Writes to a cluster as an application would, and tells how that went.

    load.py SYSTEM ADDRESS...

RATE numbers a second are written. Each write is tried on one host after another until it is acknowledged, or
PATIENCE is over: then it has failed. The number of every acknowledged write is printed at once, one a line.

SIGTERM ends the writing. Then everything is read back, and the last line tells how many writes there were, how many
failed, how many were acknowledged and are lost, and the longest time in seconds without an acknowledged write.
"""
import base64
import hashlib
import hmac
import http.client
import json
import os
import signal
import socket
import ssl
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

RATE = int(os.environ.get("BED_RATE", 20))
PATIENCE = 5.0
# A server that does not answer for so long is left for another one.
ANSWER = 2.0
# Reading back waits for so long for a cluster that is not ready yet.
READ_BACK = 180.0

PASSWORD = os.environ["BED_PASSWORD"]
# `bed load` mounts the application's certificate and keys here.
CREDENTIALS = "/mnt"
TLS = ssl.create_default_context(cafile=f"{CREDENTIALS}/ca.pem")
TLS.load_cert_chain(f"{CREDENTIALS}/member.pem", f"{CREDENTIALS}/member.key")


def xor(left: bytes, right: bytes) -> bytes:
    return bytes(a ^ b for a, b in zip(left, right))


class Refused(Exception):
    """The server answered, and the answer was no."""


class Connection:
    """A connection to one server; the systems differ in what they say through it."""

    def __init__(self, host, port):
        self.socket = socket.create_connection((host, port), ANSWER)
        self.stream = self.socket.makefile("rb")

    def start_tls(self) -> None:
        self.stream.close()
        self.socket = TLS.wrap_socket(self.socket, server_hostname=self.socket.getpeername()[0])
        self.stream = self.socket.makefile("rb")

    def send(self, data):
        self.socket.sendall(data)

    def receive(self, size):
        data = self.stream.read(size)
        if len(data) < size:
            raise ConnectionError("the connection was closed")
        return data

    def unpack(self, form):
        values = struct.unpack(form, self.receive(struct.calcsize(form)))
        return values if len(values) > 1 else values[0]

    def close(self):
        self.stream.close()
        self.socket.close()


class Etcd:
    def __init__(self, host):
        self.http = http.client.HTTPSConnection(host, 2379, timeout=ANSWER, context=TLS)

    def ask(self, what, **fields):
        encoded = {name: base64.b64encode(value.encode()).decode() for name, value in fields.items()}
        self.http.request("POST", "/v3/kv/" + what, json.dumps(encoded))
        answer = self.http.getresponse()
        body = answer.read()
        if answer.status != 200:
            raise Refused(body)
        return json.loads(body)

    def write(self, number):
        self.ask("put", key="write/%d" % number, value="x")

    def read(self):
        found = self.ask("range", key="write/", range_end="write0").get("kvs", [])
        return {int(base64.b64decode(pair["key"]).split(b"/")[1]) for pair in found}

    def close(self):
        self.http.close()


class Consul:
    def __init__(self, host: str) -> None:
        self.http = http.client.HTTPConnection(host, 8500, timeout=ANSWER)

    def ask(self, method: str, path: str) -> bytes:
        self.http.request(method, f"/v1/kv/write/{path}", "x" if method == "PUT" else None)
        answer = self.http.getresponse()
        text = answer.read()
        if answer.status != 200:
            raise Refused(text)
        return text

    def write(self, number: int) -> None:
        self.ask("PUT", str(number))

    def read(self) -> set[int]:
        return {int(key.split("/")[1]) for key in json.loads(self.ask("GET", "?keys&consistent"))}

    def close(self) -> None:
        self.http.close()


class Kubernetes:
    """Each write is a ConfigMap. It stands for a request to the Deployment `shop`, so that needs two ready replicas."""

    def __init__(self, host: str) -> None:
        self.http = http.client.HTTPSConnection(host, 6443, timeout=ANSWER, context=TLS)

    def ask(self, method: str, path: str, body: str | None = None) -> bytes:
        self.http.request(method, f"/api/v1/namespaces/default/{path}", body, {"Content-Type": "application/json"})
        answer = self.http.getresponse()
        text = answer.read()
        # After a conflict, an earlier attempt has made the ConfigMap.
        if answer.status not in (200, 201, 409):
            raise Refused(text)
        return text

    def has_ready_replicas(self) -> bool:
        """Asks the pods, as the Deployment's own count stands still while no controller manager leads."""
        return 2 <= sum(
            condition["type"] == "Ready" and condition["status"] == "True"
            for pod in json.loads(self.ask("GET", "pods?labelSelector=app%3Dshop"))["items"]
            if "deletionTimestamp" not in pod["metadata"]
            for condition in pod["status"].get("conditions", [])
        )

    def write(self, number: int) -> None:
        if not self.has_ready_replicas():
            raise Refused("fewer than two replicas are ready")
        self.ask("POST", "configmaps", json.dumps({"metadata": {"name": str(number), "labels": {"app": "shop"}}}))

    def read(self) -> set[int]:
        found = json.loads(self.ask("GET", "configmaps?labelSelector=app%3Dshop"))["items"]
        return {int(item["metadata"]["name"]) for item in found}

    def close(self) -> None:
        self.http.close()


class OpenSearch:
    """Each write is a document with its number as id, in an index that the set-up has made."""

    # So many documents come in one answer at most.
    PAGE = 10000

    def __init__(self, host):
        self.http = http.client.HTTPConnection(host, 9200, timeout=ANSWER)

    def ask(self, method, path, body=None):
        self.http.request(method, path, json.dumps(body) if body else None, {"Content-Type": "application/json"})
        answer = self.http.getresponse()
        text = answer.read()
        if answer.status not in (200, 201):
            raise Refused(text)
        return json.loads(text)

    def write(self, number):
        self.ask("PUT", "/writes/_doc/%d" % number, {"number": number})

    def read(self):
        # A search sees what was written before the last refresh, and may leave out shards that are not there.
        if self.ask("POST", "/writes/_refresh")["_shards"]["failed"]:
            raise Refused("a shard is not there")
        found, start = set(), 0
        while True:
            page = {"size": self.PAGE, "sort": ["number"], "query": {"range": {"number": {"gte": start}}}}
            hits = self.ask("POST", "/writes/_search?allow_partial_search_results=false", page)["hits"]["hits"]
            found |= {int(hit["_id"]) for hit in hits}
            if len(hits) < self.PAGE:
                return found
            start = max(found) + 1

    def close(self):
        self.http.close()


class Nginx:
    """Each write is a file on the host that took it, so reading back asks all hosts."""

    def __init__(self, host: str) -> None:
        self.http = http.client.HTTPSConnection(host, timeout=ANSWER, context=TLS)

    def ask(self, method: str, path: str, body: bytes | None = None) -> bytes:
        login = base64.b64encode(f"shop:{PASSWORD}".encode()).decode()
        self.http.request(method, path, body, {"Authorization": f"Basic {login}"})
        answer = self.http.getresponse()
        text = answer.read()
        if answer.status not in (200, 201, 204):
            raise Refused(text)
        return text

    def write(self, number: int) -> None:
        self.ask("PUT", f"/{number}", b"x")

    def read(self) -> set[int]:
        return {int(file["name"]) for host in HOSTS for file in json.loads(Nginx(host).ask("GET", "/"))}

    def close(self) -> None:
        self.http.close()


class OpenRedis:
    """Asks the sentinel of a host for the master, as clients have to."""

    def __init__(self, host):
        self.connect(host, 26379)
        try:
            master, port = self.ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "shop")
        finally:
            self.connection.close()
        self.connect(master.decode(), int(port))

    def connect(self, host: str, port: int) -> None:
        self.connection = Connection(host, port)

    def ask(self, *words):
        parts = ["*%d\r\n" % len(words)] + ["$%d\r\n%s\r\n" % (len(word), word) for word in words]
        self.connection.send("".join(parts).encode())
        return self.answer()

    def answer(self):
        line = self.connection.stream.readline()
        if not line:
            raise ConnectionError("the connection was closed")
        kind, rest = line[:1], line[1:].strip()
        if kind == b"-":
            raise Refused(rest)
        if kind == b"*":
            return [self.answer() for _ in range(int(rest))]
        if kind == b"$":
            return self.connection.receive(int(rest) + 2)[:-2] if int(rest) >= 0 else None
        return rest

    def write(self, number):
        self.ask("HSET", "writes", str(number), "x")

    def read(self):
        if self.ask("ROLE")[0] != b"master":
            raise Refused("no master")
        return {int(number) for number in self.ask("HKEYS", "writes")}

    def close(self):
        self.connection.close()


class Redis(OpenRedis):
    def __init__(self, host: str) -> None:
        super().__init__(host)
        self.ask("AUTH", PASSWORD)


class TlsRedis(Redis):
    def connect(self, host: str, port: int) -> None:
        super().connect(host, port)
        self.connection.start_tls()


class ZooKeeper:
    CREATE, GET_CHILDREN, SYNC = 1, 8, 9
    NODE_EXISTS = -110

    def __init__(self, host):
        self.connection = Connection(host, 2181)
        self.connection.send(struct.pack(">iiqiqi16x", 44, 0, 0, 30000, 0, 16))
        self.connection.receive(self.connection.unpack(">i"))

    def ask(self, kind, body):
        self.connection.send(struct.pack(">iii", 8 + len(body), 1, kind) + body)
        answer = self.connection.receive(self.connection.unpack(">i"))
        _, _, error = struct.unpack(">iqi", answer[:16])
        if error not in (0, self.NODE_EXISTS):
            raise Refused(error)
        return answer[16:]

    @staticmethod
    def text(value):
        return struct.pack(">i", len(value)) + value.encode()

    def create(self, path):
        anyone = struct.pack(">ii", 1, 31) + self.text("world") + self.text("anyone")
        self.ask(self.CREATE, self.text(path) + self.text("x") + anyone + struct.pack(">i", 0))

    def prepare(self):
        self.create("/writes")

    def write(self, number):
        self.create("/writes/%d" % number)

    def read(self):
        self.ask(self.SYNC, self.text("/writes"))
        answer = self.ask(self.GET_CHILDREN, self.text("/writes") + b"\0")
        found, place = set(), 4
        while place < len(answer):
            (size,) = struct.unpack_from(">i", answer, place)
            found.add(int(answer[place + 4 : place + 4 + size]))
            place += 4 + size
        return found

    def close(self):
        self.connection.close()


class Galera:
    """The protocol of MySQL, with TLS and a password."""

    def __init__(self, host):
        self.connection = Connection(host, 3306)
        greeting = self.packet().split(b"\0", 1)[1]
        challenge = greeting[4:12] + greeting[31:43]
        abilities = struct.pack("<IIB23x", 0x1 | 0x8 | 0x200 | 0x800 | 0x8000 | 0x80000, 1 << 24, 33)
        self.send(1, abilities)
        self.connection.start_tls()
        key = hashlib.sha1(PASSWORD.encode()).digest()
        proof = xor(key, hashlib.sha1(challenge + hashlib.sha1(key).digest()).digest())
        self.send(2, abilities + b"shop\0" + bytes([len(proof)]) + proof + b"shop\0mysql_native_password\0")
        self.packet()

    def send(self, sequence, body):
        self.connection.send(struct.pack("<I", len(body))[:3] + bytes([sequence]) + body)

    def packet(self):
        (size,) = struct.unpack("<I", self.connection.receive(3) + b"\0")
        self.connection.receive(1)
        body = self.connection.receive(size)
        if body[0] == 0xFF:
            raise Refused(body[3:])
        return body

    def ask(self, query):
        self.send(0, b"\3" + query.encode())
        if self.packet()[0] == 0:
            return []
        parts = [[], []]
        for part in parts:
            while (packet := self.packet())[0] != 0xFE:
                part.append(packet)
        return parts[1]

    def prepare(self):
        # Even a CREATE that does nothing aborts the writes of other connections, which would reconnect and do the same.
        if not self.ask("SHOW TABLES"):
            self.ask("CREATE TABLE IF NOT EXISTS writes (number INT PRIMARY KEY)")

    def write(self, number):
        self.ask("REPLACE INTO writes VALUES (%d)" % number)

    def read(self):
        self.ask("SET wsrep_sync_wait = 1")
        return {int(row[1:]) for row in self.ask("SELECT number FROM writes")}

    def close(self):
        self.connection.close()


class Patroni:
    """The protocol of PostgreSQL, with TLS and a password."""

    def __init__(self, host):
        self.connection = Connection(host, 5432)
        self.connection.send(struct.pack(">ii", 8, 80877103))
        if self.connection.receive(1) != b"S":
            raise Refused("no TLS")
        self.connection.start_tls()
        names = b"user\0postgres\0database\0postgres\0\0"
        self.connection.send(struct.pack(">ii", 8 + len(names), 196608) + names)
        self.log_in()
        self.rows()

    def challenge(self) -> bytes:
        kind, size = self.connection.unpack(">ci")
        body: bytes = self.connection.receive(size - 4)
        if kind != b"R":
            raise Refused(body)
        return body[4:]

    def respond(self, body: bytes) -> None:
        self.connection.send(b"p" + struct.pack(">i", 4 + len(body)) + body)

    def log_in(self) -> None:
        """SCRAM-SHA-256. psycopg2 could do this, but cannot give up on a server that is silent."""
        self.challenge()
        first = b"n=,r=" + base64.b64encode(os.urandom(18))
        self.respond(b"SCRAM-SHA-256\0" + struct.pack(">i", 3 + len(first)) + b"n,," + first)
        challenge = self.challenge()
        nonce, salt, rounds = (field[2:] for field in challenge.split(b","))
        salted = hashlib.pbkdf2_hmac("sha256", PASSWORD.encode(), base64.b64decode(salt), int(rounds))
        key = hmac.digest(salted, b"Client Key", "sha256")
        last = b"c=biws,r=" + nonce
        signature = hmac.digest(hashlib.sha256(key).digest(), b",".join([first, challenge, last]), "sha256")
        self.respond(last + b",p=" + base64.b64encode(xor(key, signature)))

    def rows(self):
        rows, error = [], None
        while True:
            kind, size = self.connection.unpack(">ci")
            body = self.connection.receive(size - 4)
            if kind == b"D":
                rows.append(body[6:])
            elif kind == b"E":
                error = Refused(body)
                if body.startswith(b"SFATAL"):
                    raise error
            elif kind == b"Z":
                if error:
                    raise error
                return rows

    def ask(self, query):
        self.connection.send(b"Q" + struct.pack(">i", 5 + len(query)) + query.encode() + b"\0")
        return self.rows()

    def prepare(self):
        self.ask("CREATE TABLE IF NOT EXISTS writes (number INT PRIMARY KEY)")

    def write(self, number):
        self.ask("INSERT INTO writes VALUES (%d) ON CONFLICT DO NOTHING" % number)

    def read(self):
        if self.ask("SELECT pg_is_in_recovery()") != [b"f"]:
            raise Refused("no leader")
        return {int(row) for row in self.ask("SELECT number FROM writes")}

    def close(self):
        self.connection.close()


class RabbitMQ:
    """AMQP 0-9-1 with publisher confirms, to a quorum queue."""

    METHOD, HEADER, BODY = 1, 2, 3

    def __init__(self, host):
        self.connection = Connection(host, 5671)
        self.connection.start_tls()
        self.connection.send(b"AMQP\0\0\x09\x01")
        self.expect((10, 10))
        login = b"\0shop\0" + PASSWORD.encode()
        answer = self.text("PLAIN") + struct.pack(">I", len(login)) + login + self.text("en_US")
        self.method(0, (10, 11), struct.pack(">I", 0) + answer)
        limits = self.expect((10, 30))
        self.method(0, (10, 31), limits[:6] + b"\0\0")
        self.call(0, (10, 40), self.text("/") + b"\0\0")
        self.call(1, (20, 10), b"\0")
        self.call(1, (85, 10), b"\0")

    @staticmethod
    def text(value):
        return bytes([len(value)]) + value.encode()

    def frame(self, kind, channel, body):
        self.connection.send(struct.pack(">BHI", kind, channel, len(body)) + body + b"\xce")

    def method(self, channel, name, body):
        self.frame(self.METHOD, channel, struct.pack(">HH", *name) + body)

    def receive(self):
        kind, _, size = self.connection.unpack(">BHI")
        body = self.connection.receive(size + 1)[:-1]
        return (struct.unpack(">HH", body[:4]) if kind == self.METHOD else kind), body[4:]

    def expect(self, *names):
        name, body = self.receive()
        if name not in names:
            raise Refused((name, body))
        return body if len(names) == 1 else name

    def call(self, channel, name, body):
        self.method(channel, name, body)
        return self.expect((name[0], name[1] + 1))

    def prepare(self):
        kind = self.text("x-queue-type") + b"S" + struct.pack(">I", 6) + b"quorum"
        self.call(1, (50, 10), b"\0\0" + self.text("writes") + b"\x02" + struct.pack(">I", len(kind)) + kind)

    def write(self, number):
        body = str(number).encode()
        self.method(1, (60, 40), b"\0\0\0" + self.text("writes") + b"\x01")
        self.frame(self.HEADER, 1, struct.pack(">HHQHB", 60, 0, len(body), 0x1000, 2))
        self.frame(self.BODY, 1, body)
        self.expect((60, 80))

    def read(self):
        found = set()
        while True:
            self.method(1, (60, 70), b"\0\0" + self.text("writes") + b"\0")
            if self.expect((60, 71), (60, 72)) == (60, 72):
                return found
            self.receive()
            kind, _, size = self.connection.unpack(">BHI")
            found.add(int(self.connection.receive(size + 1)[:-1]))

    def close(self):
        self.connection.close()


class ClassicRabbitMQ(RabbitMQ):
    """To a durable classic queue, which a policy can mirror."""

    def prepare(self) -> None:
        self.call(1, (50, 10), b"\0\0" + self.text("writes") + b"\x02" + struct.pack(">I", 0))


class Ceph:
    """All writers share the client of librados, which finds the OSDs by itself."""

    client = None
    lock = threading.Lock()

    def __init__(self, _host):
        import rados

        with Ceph.lock:
            if not Ceph.client:
                settings = {"mon_host": ",".join(HOSTS), "keyring": f"{CREDENTIALS}/keyring"}
                settings.update({"log_file": "", "log_to_stderr": "false"})
                settings["rados_osd_op_timeout"] = "%d" % PATIENCE
                client = rados.Rados(name="client.shop", conf=settings)
                client.connect(timeout=10)
                Ceph.client = client
        self.pool = Ceph.client.open_ioctx("writes")

    def write(self, number):
        self.pool.write_full(str(number), b"x" * 4096)

    def read(self):
        return {int(item.key) for item in self.pool.list_objects()}

    def close(self):
        self.pool.close()


SYSTEMS = {
    "ceph": Ceph,
    "classic-rabbitmq": ClassicRabbitMQ,
    "consul": Consul,
    "etcd": Etcd,
    "galera": Galera,
    "kubernetes": Kubernetes,
    "nginx": Nginx,
    "open-redis": OpenRedis,
    "opensearch": OpenSearch,
    "patroni": Patroni,
    "rabbitmq": RabbitMQ,
    "redis": Redis,
    "tls-redis": TlsRedis,
    "zookeeper": ZooKeeper,
}


class Load:
    def __init__(self, system):
        self.system = system
        self.lock = threading.Lock()
        self.idle = []
        self.turn = 0
        self.errors: set[str] = set()
        self.acknowledged = {}

    def attempt(self, deadline, act):
        """Does something through one host after another until it works; None if it never did."""
        while time.monotonic() < deadline:
            with self.lock:
                client = self.idle.pop() if self.idle else None
                host = HOSTS[self.turn % len(HOSTS)]
            try:
                client = client or self.connect(host)
                result = act(client)
            except Exception as error:  # whatever went wrong, another host may do better
                with self.lock:
                    if repr(error) not in self.errors:
                        self.errors.add(repr(error))
                        print(repr(error), file=sys.stderr)
                    self.turn += 1
                if client:
                    client.close()
                time.sleep(0.1)
                continue
            with self.lock:
                self.idle.append(client)
            return result
        return None

    def connect(self, host):
        client = self.system(host)
        # Applications make the table or queue that they need, should it be missing.
        if hasattr(client, "prepare"):
            try:
                client.prepare()
            except Exception:
                client.close()
                raise
        return client

    def write(self, number):
        began = time.monotonic()

        def act(client):
            client.write(number)
            return time.monotonic()

        ended = self.attempt(began + PATIENCE, act)
        # An answer that came after the application has given up is no success for it.
        if ended and ended <= began + PATIENCE:
            with self.lock:
                self.acknowledged[number] = ended
                print(number, flush=True)


def main():
    over = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: over.set())
    load = Load(SYSTEMS[sys.argv[1]])
    began = time.monotonic()
    count = 0
    with ThreadPoolExecutor(int(RATE * (PATIENCE + ANSWER) * 1.5)) as pool:
        while not over.wait(max(0, began + count / RATE - time.monotonic())):
            pool.submit(load.write, count)
            count += 1
    found = load.attempt(time.monotonic() + READ_BACK, lambda client: client.read())
    lost = "unreadable" if found is None else len(load.acknowledged.keys() - found)
    times = [began, *sorted(load.acknowledged.values())]
    longest = max(after - before for before, after in zip(times, times[1:] + [max(times[-1], began + count / RATE)]))
    print(count, count - len(load.acknowledged), lost, "%.1f" % longest, flush=True)


if __name__ == "__main__":
    HOSTS = sys.argv[2:]
    main()

"""The counted operations. Each is sent in bursts, because a request's cost depends on how many arrive together."""

import base64
import collections
import contextlib
import functools
import itertools
import random
import sys
from collections.abc import Callable, Iterator
from typing import Any

import msgpack  # type: ignore[import]

from lab.nodes import Client, Node, RpcError
from lab.programs import SOURCE
from measure.compare.counts.fetches import Fetches
from measure.compare.loads import VALUE_BYTES
from measure.pipelines import Command, Pipelines

sys.path.append(str(SOURCE / "src/python"))
from starling._placement import atomic_token_of, collection_token_of, partition_of, token_of  # noqa: E402

BURST = 192  # requests
KEYS = 5 * BURST
COLLECTIONS = 12
REDIS_CONNECTIONS = 12
HASH_FIELDS = 1000
MEDIUM_BYTES = 8 << 10  # a burst of larger values would not fit into the sockets of frozen nodes
TIMEOUT = {"timeout_ms": 4500}

Result = dict[bytes, Any]
Token = Callable[[bytes, bytes], int]  # of a bucket and a key


def key(number: int) -> bytes:
    return b"key-%012d" % number


def collection(number: int) -> bytes:
    return b"c%02d" % (number % COLLECTIONS)


def bursts() -> list[range]:
    """Returns the numbers of all keys, in bursts."""
    return [range(first, first + BURST) for first in range(0, KEYS, BURST)]


class Sender:
    """Sends native requests as the C++ client does: to the key's first replica, and with the same options."""

    def __init__(self, nodes: list[Node]):
        self.nodes = nodes
        self.clients = {node.settings["listen.client"].encode(): node.connect() for node in nodes}
        self.per_key, self.ordered = (Pipelines(node, REDIS_CONNECTIONS) for node in nodes[:2])
        self.fetches = Fetches(nodes, BURST)
        ring = nodes[0].call("cluster.ring")
        self.first_replicas = [self.clients[ring[b"members"][first][b"client"]] for first, *_ in ring[b"assignment"]]
        self.random = random.Random(1)
        self.contexts: dict[int, bytes] = {}
        self.sequences = itertools.count(1)

    def close(self) -> None:
        for connection in (*self.clients.values(), self.per_key, self.ordered, self.fetches):
            connection.close()

    def ping(self) -> None:
        for client in self.clients.values():
            client.call("ping")

    def fill(self) -> None:
        """Writes the keys of all operations."""
        for keys in bursts():
            self.put(keys)
            self.atomic_put(keys)
            self.redis_set(keys)
            self.put_items(keys)

    def get(self, keys: range) -> None:
        results = self.call("kv.get", token_of, {n: [key(n), TIMEOUT] for n in keys})
        assert all(result[b"found"] for result in results.values()), "kv.get has not found a key"

    def put(self, keys: range, size: int = VALUE_BYTES) -> None:
        results = self.call("kv.put", token_of, {
            n: [key(n), self.value(size), self.write_options() | {"context": self.contexts.get(n)}] for n in keys})
        self.contexts |= {n: result[b"context"] for n, result in results.items()}

    def atomic_get(self, keys: range) -> None:
        results = self.call("atomic.get", atomic_token_of, {n: [key(n), TIMEOUT] for n in keys})
        assert all(result[b"found"] for result in results.values()), "atomic.get has not found a key"

    def atomic_put(self, keys: range) -> None:
        sequence = next(self.sequences)
        self.call("atomic.put", atomic_token_of, {
            n: [key(n), self.value(), {"request_id": f"starling-session:{10 ** 18 + n % BURST}:{sequence}", **TIMEOUT}]
            for n in keys})

    def put_items(self, keys: range) -> None:
        self.call("item.put", collection_token_of,
                  {n: [collection(n), key(n), self.value(), self.write_options()] for n in keys})

    def last_20(self, keys: range) -> None:
        results = self.call("item.query", collection_token_of,
                            {n: [collection(n), {"reverse": True, "limit": 20, **TIMEOUT}] for n in keys})
        assert all(len(result[b"items"]) == 20 for result in results.values()), "item.query has not found 20 items"

    def redis_get(self, keys: range, ordered: bool = False) -> None:
        self.pipeline([[b"GET", key(n)] for n in keys], ordered)

    def redis_set(self, keys: range, ordered: bool = False) -> None:
        self.pipeline([[b"SET", key(n), self.value()] for n in keys], ordered)

    def redis_hget(self, keys: range) -> None:
        """Reads a large hash on each connection. The first burst, which is not counted, writes them."""
        if keys.start == 0:
            fields = [word for n in range(HASH_FIELDS) for word in (key(n), self.random.randbytes(8))]
            self.pipeline([[b"HSET", collection(n), *fields] for n in range(COLLECTIONS)], ordered=False)
        self.pipeline([[b"HGET", collection(n), key(n)] for n in keys], ordered=False)

    def http_get(self, keys: range) -> None:
        with self.frozen():
            for n in keys:
                self.fetches.send(n, "GET", f"/kv/{key(n).decode()}")
        assert all(self.fetches.receive(n)["values"] for n in keys), "a GET has not found a key"

    def http_put(self, keys: range) -> None:
        with self.frozen():
            for n in keys:
                self.fetches.send(n, "PUT", f"/kv/{key(n).decode()}?request_id={self.write_options()['request_id']}",
                                  self.value(), base64.b64encode(self.contexts[n]).decode())
        self.contexts |= {n: base64.b64decode(self.fetches.receive(n)["context"]) for n in keys}

    def value(self, size: int = VALUE_BYTES) -> bytes:
        return self.random.randbytes(size)

    def write_options(self) -> dict[str, object]:
        return {"request_id": 0xabc << 52 | self.random.getrandbits(52), **TIMEOUT}

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        """Stops the nodes during the block, so that a burst arrives whole however this process is scheduled."""
        for node in self.nodes:
            node.freeze()
        yield
        for node in self.nodes:
            node.thaw()

    def pipeline(self, commands: list[Command], ordered: bool) -> None:
        pipelines = self.ordered if ordered else self.per_key
        with self.frozen():
            pipelines.send(commands)
        pipelines.receive()

    def call(self, method: str, token: Token, parameters: dict[int, list[Any]]) -> dict[int, Result]:
        """Sends a burst, and returns the results under the same numbers as the parameters."""
        requests: dict[Client, list[bytes]] = collections.defaultdict(list)
        for number, params in parameters.items():
            client = self.first_replicas[partition_of(token(b"", params[0]), len(self.first_replicas))]
            requests[client].append(msgpack.packb([0, number, method, params]))
        with self.frozen():
            for client, packed in requests.items():
                client.socket.sendall(b"".join(packed))
        results = {}
        for _, number, error, result in (client.receive() for client, packed in requests.items() for _ in packed):
            if error is not None:
                raise RpcError(f"{error.decode()} ({method})")
            results[number] = result
        return results


OPERATIONS: dict[str, Callable[[Sender, range], None]] = {
    "get": Sender.get,
    "put": Sender.put,
    "atomic get": Sender.atomic_get,
    "atomic put": Sender.atomic_put,
    "GET, per_key": Sender.redis_get,
    "SET, per_key": Sender.redis_set,
    "GET, ordered": functools.partial(Sender.redis_get, ordered=True),
    "SET, ordered": functools.partial(Sender.redis_set, ordered=True),
    "last 20 items": Sender.last_20,
    "HTTP get": Sender.http_get,
    "HTTP put": Sender.http_put,
    "HGET of 1,000 fields": Sender.redis_hget,
    "put of 8 KiB": functools.partial(Sender.put, size=MEDIUM_BYTES),
}

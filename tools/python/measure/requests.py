"""The kinds of request with which `kvchaos overload` loads a secured cluster."""

import asyncio
import os
import random
from collections.abc import Awaitable, Callable

import starling
from lab.cluster import Cluster
from lab.security import Login

BUCKET, REDIS_BUCKET = "load", "redis0"
VALUE_BYTES = 16_384
COLD_KEYS, LARGE_KEYS, ITEMS, BATCH_KEYS = 800, 4, 100, 8
CONNECTIONS_MAX = 48  # to the Redis and the HTTP port of each node


class Pool:
    """Connections to one port of all nodes. A request that finds none free is refused, as by a client's own pool."""

    def __init__(self, addresses: list[str], login: Login, greeting: bytes,
                 read: Callable[[asyncio.StreamReader], Awaitable[str]]):
        """`greeting` logs in, or the node would close an unused connection. `read` takes one response, and returns
        its error or an empty text."""
        self.login, self.greeting, self.read = login, greeting, read
        self.addresses = addresses
        self.idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def fill(self) -> None:
        """Opens all connections, so that their handshakes are no part of the load."""
        self.idle = [await self.open(address) for address in self.addresses * CONNECTIONS_MAX]

    async def exchange(self, request: bytes) -> None:
        if not self.idle:
            raise starling.Refused("OVERLOADED", "all connections are busy")
        reader, writer = self.idle.pop(0)
        writer.write(request)
        try:
            error = await self.read(reader)
        except (ConnectionError, asyncio.IncompleteReadError) as broken:
            raise starling.InDoubt("CONNECTION_LOST", "the connection was closed") from broken
        self.idle.append((reader, writer))
        if error:
            raise (starling.InDoubt if "IN_DOUBT" in error else starling.Refused)("OVERLOADED", error)

    async def open(self, address: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        host, _, port = address.rpartition(":")
        reader, writer = await asyncio.open_connection(host, port, ssl=self.login.tls,
                                                       server_hostname="starling.cluster")
        writer.write(self.greeting)
        if error := await self.read(reader):
            raise ValueError(f"cannot log in at {address}: {error}")
        return reader, writer

    def close(self) -> None:
        for _, writer in self.idle:
            writer.close()


async def read_redis_reply(reader: asyncio.StreamReader) -> str:
    line = await reader.readline()
    return "" if line.startswith(b"+") else line.decode() or "the connection was closed"


async def read_http_response(reader: asyncio.StreamReader) -> str:
    head = (await reader.readuntil(b"\r\n\r\n")).decode().lower()
    body = await reader.readexactly(int(head.partition("content-length:")[2].split()[0]))
    return "" if head.split()[1] == "200" else body.decode()


class Requests:
    """Each method that KINDS names makes one request, and raises starling.Error if it fails."""

    KINDS = ("put", "overwrite", "atomic", "batch", "get", "large", "query", "scan", "redis", "http")

    def __init__(self, cluster: Cluster, client: starling.AsyncClient):
        self.client, self.bucket = client, client.bucket(BUCKET)
        self.value = os.urandom(VALUE_BYTES)
        self.http_head = f"HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {cluster.user.token}\r\n"
        self.redis_pool = Pool([node.settings["listen.redis"] for node in cluster.members], cluster.user,
                               f"AUTH {cluster.user.token}\r\n".encode(), read_redis_reply)
        self.http_pool = Pool([node.settings["listen.http"] for node in cluster.members], cluster.user,
                              f"GET /v2/kv/cold0?bucket={BUCKET} {self.http_head}\r\n".encode(), read_http_response)

    async def prepare(self) -> None:
        """Stores what the requests read. The rows of `get` and `overwrite` are more than a node's cache holds."""
        for first in range(0, COLD_KEYS, 50):
            rows = {f"cold{number}": os.urandom(4096) for number in range(first, first + 50)}
            await self.bucket.mput(rows, seen=None)
        for number in range(LARGE_KEYS):
            await self.bucket.put(f"large{number}", os.urandom(200_000), seen=None)
        items = {f"item{number}": bytes(100) for number in range(ITEMS)}
        await self.bucket.collection("timeline").mput(items, seen=None)
        await asyncio.gather(self.redis_pool.fill(), self.http_pool.fill())

    def close(self) -> None:
        self.redis_pool.close()
        self.http_pool.close()

    async def put(self, key: str) -> None:
        await self.bucket.put(key, self.value, seen=None)

    async def overwrite(self, _: str) -> None:
        await self.bucket.put(f"cold{random.randrange(COLD_KEYS)}", self.value[:4096], replace=True)

    async def atomic(self, key: str) -> None:
        await self.bucket.atomic_put(key, self.value)

    async def batch(self, key: str) -> None:
        values = {f"{key}-{number}": self.value[:VALUE_BYTES // BATCH_KEYS] for number in range(BATCH_KEYS)}
        await self.bucket.mput(values, seen=None)

    async def get(self, _: str) -> None:
        await self.bucket.get(f"cold{random.randrange(COLD_KEYS)}")

    async def large(self, _: str) -> None:
        await self.bucket.get(f"large{random.randrange(LARGE_KEYS)}")

    async def query(self, _: str) -> None:
        await self.bucket.collection("timeline").page()

    async def scan(self, _: str) -> None:
        await self.client.call("kv.scan", {"bucket": BUCKET, "prefix": "cold", "limit": 10, "timeout_ms": 1350})

    async def redis(self, key: str) -> None:
        request = b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n" % (len(key), key.encode(), VALUE_BYTES, self.value)
        await self.redis_pool.exchange(request)

    async def http(self, key: str) -> None:
        head = f"PUT /v2/kv/{key}?bucket={BUCKET}&replace=true {self.http_head}Content-Length: {VALUE_BYTES}\r\n\r\n"
        await self.http_pool.exchange(head.encode() + self.value)

"""Nodes with a Redis port, and a client that keeps the type of every reply."""

import shutil
import socket
import unittest

import harness
import secured

needs_redis_tools = unittest.skipUnless(shutil.which("redis-cli"), "redis-tools is not installed")


def encode(*words):
    words = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)


class RespClient:
    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=harness.PATIENCE)
        self.stream = self.socket.makefile("rb")

    def __call__(self, *words):
        self.socket.sendall(encode(*words))
        return self.read()

    def read(self):
        """Returns a list for an array, a tuple for a set, a dict for a map, else the type's byte and the content."""
        line = self.stream.readline()[:-2]
        if not line:
            raise ConnectionError("the server closed the connection")
        kind, size = line[:1], line[1:]
        if kind not in b"$=*%~" or size == b"-1":
            return line
        if kind == b"*":
            return [self.read() for _ in range(int(size))]
        if kind == b"~":
            return tuple(self.read() for _ in range(int(size)))
        if kind == b"%":
            return {self.read(): self.read() for _ in range(int(size))}
        return kind + b" " + self.stream.read(int(size) + 2)[:-2]

    def close(self):
        self.stream.close()
        self.socket.close()


class RedisTest(secured.SecuredTest):
    def node(self, name, secured=False, **settings):
        port = next(harness.PORTS)
        node = super().node(name, secured, **{"listen__redis": f"127.0.0.1:{port}", **settings})
        node.redis = port
        return node

    def connect(self, port):
        client = RespClient(port)
        self.addCleanup(client.close)
        return client

"""Sends Redis commands in pipelines, to a cluster that has both values of `redis.pipeline`."""

import socket
from collections.abc import Sequence

from lab.cluster import Cluster
from lab.nodes import PATIENCE, Node
from lab.ports import PORTS

Command = Sequence[bytes]


class RedisPorts(Cluster):
    """Every node has a Redis port. The first has `redis.pipeline = "per_key"`, and the others have the default."""

    def node(self, **settings: str) -> Node:
        node = super().node(listen__redis=f"127.0.0.1:{next(PORTS)}", listen__http="", **settings)
        if node.name == "node1":
            node.settings["redis.pipeline"] = "per_key"
        return node


def encode(command: Command) -> bytes:
    return b"*%d\r\n" % len(command) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in command)


class Pipelines:
    """Connections to the Redis port of one node, which share the commands evenly."""

    def __init__(self, node: Node, connections: int):
        host, port = node.settings["listen.redis"].split(":")
        self.sockets = [socket.create_connection((host, int(port)), PATIENCE) for _ in range(connections)]
        self.replies = [connection.makefile("rb") for connection in self.sockets]
        self.pending: Sequence[Command] = ()

    def send(self, commands: Sequence[Command]) -> None:
        self.pending = commands
        for first, connection in enumerate(self.sockets):
            connection.sendall(b"".join(map(encode, commands[first::len(self.sockets)])))

    def receive(self) -> None:
        """Waits for all replies. Raises AssertionError unless each is a status, a number or a string."""
        for number, command in enumerate(self.pending):
            replies = self.replies[number % len(self.replies)]
            line = replies.readline()
            if not line.startswith((b"+", b":", b"$")) or line.startswith(b"$-1"):
                raise AssertionError(f"the Redis port answered {command[0].decode()} with {line!r}")
            if line.startswith(b"$"):
                replies.read(int(line[1:]) + 2)

    def close(self) -> None:
        for connection, replies in zip(self.sockets, self.replies):
            replies.close()
            connection.close()

"""Real sites on loopback, each of which the others reach only through its load balancer.

    west, east = self.sites()
    east.link_from(west)
    west.kvcli("put", "k", "v")
    east.wait()
    with west.relay.cut(): ...
"""

import contextlib
import itertools
import select
import socket
import socketserver
import subprocess
import threading

import harness
from lab import sites

SETTINGS = {**harness.UNHURRIED, "cluster.partitions": 16, "storage.cache": "16MiB"}


class Relay(socketserver.ThreadingTCPServer):
    """A TCP load balancer without health checks."""

    daemon_threads = allow_reuse_address = True
    request_queue_size = 64

    def __init__(self, nodes):
        super().__init__(("127.0.0.1", next(harness.PORTS)), None)
        self.address = "%s:%d" % self.server_address
        self.nodes, self.turns, self.is_cut = nodes, itertools.count(), False
        self.connections = set()
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def finish_request(self, caller, _):
        node = self.nodes[next(self.turns) % len(self.nodes)]
        self.connections.add(caller)
        with contextlib.suppress(OSError), socket.create_connection(node.client) as callee:
            other = {caller: callee, callee: caller}
            for end in other:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while not self.is_cut:
                for end in select.select(list(other), [], [])[0]:
                    if not (data := end.recv(1 << 16)):
                        raise ConnectionError
                    other[end].sendall(data)
        self.connections.discard(caller)

    def cut(self):
        """Breaks all connections, until heal() or the end of the `with` block."""
        self.is_cut = True
        for connection in list(self.connections):
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
        healing = contextlib.ExitStack()
        healing.callback(self.heal)
        return healing

    def heal(self):
        self.is_cut = False

    def close(self):
        self.cut()
        self.shutdown()
        self.server_close()


class Site(sites.Site):
    """Its nodes also listen for HTTP and Redis. Unless it is `routed`, nothing listens at their announced addresses."""

    def __init__(self, directory, size, secured, routed, **settings):
        self.routed, self.relay = routed, None
        super().__init__(directory, size, secured, **SETTINGS | settings)
        self.relay = None if routed else Relay(self.members)

    def node(self, **settings):
        keys = ["listen.http", "listen.redis", *([] if self.routed else ["announce.client"])]
        return super().node(**{key: f"127.0.0.1:{next(harness.PORTS)}" for key in keys if key not in self.settings},
                            **settings)

    def link_address(self):
        return self.relay.address if self.relay else super().link_address()

    def kvcli(self, *words, code=0):
        """Returns the finished process. Checks its exit code unless `code` is None."""
        done = subprocess.run(self.command(*words), input="", capture_output=True, text=True, check=False,
                              timeout=3 * harness.PATIENCE)
        if code not in (None, done.returncode):
            raise AssertionError(f"{words} at {self.name} exits with {done.returncode}: {done.stdout}{done.stderr}")
        return done

    def put(self, key, value, **options):
        """Overwrites, so that a retry leaves no sibling."""
        return self.call("kv.put", key, value, {"replace": True, **options})

    def values(self, key, **options):
        return sorted(value.decode() for value in self.call("kv.get", key, options)[b"values"])

    def await_link(self, direction, *states):
        """Waits until a link in this direction has one of the states, and returns its entry in `link list`."""
        def links():
            return [link for link in self.json("link", "list")["links"] if link["direction"] == direction]
        return harness.wait_until(lambda: next((link for link in links() if link["state"] in states), None),
                                  lambda: f"a link is {states}: {links()}", every=0.5)

    def close(self):
        super().close()
        if self.relay:
            self.relay.close()


class SitesTest(harness.SystemTest):
    def site(self, name, size=3, secured=True, routed=False, **settings):
        site = Site(self.root / name, size, secured, routed, **settings)
        self.nodes += site.nodes
        self.addCleanup(site.close)
        return site

    def sites(self, **options):
        """Returns west and east, which are not linked yet."""
        return self.site("west", **options), self.site("east", **options)

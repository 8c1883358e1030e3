"""The row of the TypeScript package."""

from crossings.features import Feature
from crossings.truth import HOUR, expect, now_ms
from lab.nodes import KVNODE
from lab.typescript import Bridge


class TypeScript(Feature):
    """One client lives through the event, and finds a working node by itself."""

    name = "typescript"
    clients = {}

    def client(self, cluster):
        """Returns the same client as before, unless the event has changed the login or restricts the nodes."""
        name = cluster, cluster.login, tuple(cluster.coordinators or ())
        if name not in self.clients:
            addresses = [node.settings["listen.http"] for node in cluster.coordinators or cluster.members]
            self.clients[name] = Bridge(addresses, self.name, login=cluster.login.path, timeout=120_000,
                                        attemptTimeout=30_000, discover=not cluster.coordinators)
            cluster.column.cleanup.callback(self.clients[name].close)
        return self.clients[name]

    def write(self, cluster, number):
        if all(node.program != KVNODE for node in cluster.running()):
            return  # earlier releases lack its routes
        bucket, call = cluster.bucket(self.name), self.client(cluster).call
        for key in bucket.keys("deleted"):
            expect(call("get", cluster.prefix + key, r="quorum"), bucket.values(key)[0].content, key)
            call("delete", cluster.prefix + key)
            bucket.record(key, [])
        values, sent_ms = {key: bucket.fresh(key) for key in ("overwritten", f"deleted {number}")}, now_ms()
        call("putMany", [(cluster.prefix + key, value) for key, value in values.items()], ttl=HOUR)
        for key, value in values.items():
            bucket.record_put(key, value, None, sent_ms, {"replace": True, "ttl_ms": HOUR})
        total = 1 + (int(bucket.register("counter").content) if bucket.register("counter") else 0)
        expect(call("atomic.add", cluster.prefix + "counter", 1)["value"], total, "the counter")
        bucket.record_atomic("counter", b"%d" % total, None)

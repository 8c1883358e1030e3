"""The row of the change feed."""

from crossings.features import Feature
from crossings.truth import expect, item_kind
from lab.nodes import RpcError, looks

FOLLOWED = ("deletes", "ttl", "items", "atomic items")  # buckets of other rows, with every kind of key


class FeedReader:
    """Keeps a copy of one bucket."""

    def __init__(self, bucket):
        self.bucket, self.position, self.copy = bucket, None, {}

    def read(self, cluster):
        """Applies one batch, from the next member. Returns whether there may be more."""
        batch = cluster.call("feed.read", {"bucket": self.bucket, "position": self.position, "timeout_ms": 1})
        self.position = batch[b"position"]
        for change in batch[b"changes"]:
            atomic, collection = b"atomic" in change, change.get(b"collection")
            kind = item_kind(collection.decode(), atomic) if collection else "atomic" if atomic else "plain"
            self.copy[self.bucket, kind, change[b"key"].decode()] = sorted(change[b"values"])
        return batch[b"more"]

    def catch_up(self, cluster):
        for _ in looks(every=0.01):
            try:
                if not self.read(cluster):
                    break
            except RpcError as error:
                if error.name != "POSITION_EXPIRED":
                    raise
                self.position, self.copy = None, {}
        expect({name: values for name, values in self.copy.items() if values},
               {name: sorted(value.content for value in values)
                for name, values in cluster.truth.keys.items() if name[0] == self.bucket}, "a copy from the feed")


class Feed(Feature):
    """Readers follow through the event. They may be told to start again, but must never miss a change."""

    name = "feed"
    readers = {}

    def catch_up(self, cluster):
        if cluster.column.upgraded:
            for reader in self.readers.setdefault(cluster, [FeedReader(bucket) for bucket in FOLLOWED]):
                reader.catch_up(cluster)

    def write(self, cluster, number):
        self.catch_up(cluster)

    def check(self, cluster, node, r):
        if node is cluster.running()[-1]:
            self.catch_up(cluster)

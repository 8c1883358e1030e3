"""The row of sorted collections."""

from chaos.nodes import looks
from crossings.bucket import Collection
from crossings.features import Feature, error_of
from crossings.truth import HOUR, expect
from harness import wait_until


def pairs_of(page):
    return [(item[b"key"].decode(), sorted(item.get(b"values", []))) for item in page[b"items"]]


class Consumer:
    """Keeps a copy of a collection with one watch, which it resumes through any node."""

    def __init__(self):
        self.position, self.copy = None, {}

    def catch_up(self, collection, node):
        wanted = collection.expected()
        # A delete may be missed once its tombstone is reaped.
        self.copy = {key: values for key, values in self.copy.items() if key in wanted}
        for _ in looks(every=0.001):
            page = collection.request("item.watch", position=self.position, limit=7, r="quorum", timeout_ms=1,
                                      node=node)
            self.position, pairs = page[b"position"], pairs_of(page)
            if not pairs and not page.get(b"more"):
                return expect(self.copy, wanted, f"the copy of a watch that is idle at {node.name}")
            expect(pairs, [(key, wanted.get(key, [])) for key in sorted(dict(pairs))], f"a watch at {node.name}")
            expect([bool(item.get(b"deleted")) for item in page[b"items"]], [not values for _, values in pairs],
                   "the deleted items of a watch")
            self.copy |= {key: values for key, values in pairs if values}
        raise AssertionError(f"a watch at {node.name} never becomes idle; its last items are {pairs}")


class Items(Feature):
    name = "items"

    @classmethod
    def inbox(cls, cluster):
        return Collection(cluster, cls.name, "inbox")

    def write(self, cluster, number):
        inbox = self.inbox(cluster)
        if not cluster.column.upgraded:
            expect(error_of(lambda: inbox.put("early")), "UNSUPPORTED", "a put before the upgrade is finished")
            return
        self.change_earlier_rounds(inbox, number)
        for kind in ("siblings", "siblings", "resolved", "resolved", "deleted", "concurrent", "doomed"):
            inbox.put(f"{kind} {number}", content_type="text/plain")
        for index in range(5):
            inbox.put(f"queue {number:02}.{index}")
        inbox.put(f"touched {number}", ttl_ms=HOUR)
        for namesake in (inbox, Collection(cluster, self.name, "inbox 2"), cluster.bucket(self.name)):
            namesake.put("hot", replace=True)
        if not cluster.consumers:
            self.start_consumers(cluster, inbox)

    @staticmethod
    def change_earlier_rounds(inbox, number):
        inbox.delete_range("queue", f"queue {number - 1:02}.4")
        for key in inbox.keys("resolved"):
            inbox.update(key)
        for key in inbox.keys("deleted"):
            inbox.delete(key, inbox.read(key))
        for key in inbox.keys("concurrent"):
            seen = inbox.read(key)
            inbox.put(key)
            inbox.delete(key, seen)
        for key in inbox.keys("touched"):
            inbox.touch(key, (2 + number) * HOUR)
        for key in inbox.keys("doomed"):
            inbox.update(key, ttl_ms=1)
            wait_until(lambda: not inbox.call("kv.get", key, r="quorum")[b"found"], f"{key} has expired", every=0.02)
            inbox.record(key, [])
            inbox.truth.expired_items += 1

    def start_consumers(self, cluster, inbox):
        """Starts more consumers than there are members, so that each resumes elsewhere, and one lags."""
        if foreign := cluster.truth.held.get((self.name, "position")):
            expect(error_of(lambda: inbox.request("item.watch", position=foreign)), "INVALID",
                   "another cluster's position")
        cluster.consumers = [Consumer() for _ in range(len(cluster.members) + 1)]
        for consumer in cluster.consumers:
            consumer.catch_up(inbox, cluster.coordinator())
        cluster.truth.held[self.name, "position"] = cluster.consumers[0].position

    def check(self, cluster, node, r):
        if not cluster.column.upgraded:
            return
        inbox = self.inbox(cluster)
        if cluster.consumers:
            cluster.consumers.append(cluster.consumers.pop(0))
            cluster.consumers[-1].catch_up(inbox, node)
        everything = sorted(inbox.expected().items())
        for bounds, wanted in (({}, everything),
                               ({"start": "hot", "end": "s"}, [pair for pair in everything if "hot" <= pair[0] < "s"])):
            where = f"of {bounds} at {node.name} with r={r}"
            for reverse in (False, True):
                pages = inbox.pages("item.query", reverse=reverse, limit=4, r=r, node=node, **bounds)
                expect([pair for page in pages for pair in pairs_of(page)], sorted(wanted, reverse=reverse),
                       f"a query {where}")
            expect(sum(page[b"count"] for page in inbox.pages("item.count", r=r, node=node, **bounds)), len(wanted),
                   f"the count {where}")

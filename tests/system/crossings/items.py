"""The rows of sorted collections."""

from crossings.bucket import AtomicCollection, Collection
from crossings.features import Feature, error_of
from crossings.truth import HOUR, expect
from harness import wait_until
from lab.nodes import RpcError, looks

# The events after which even the watch of an append-only collection may have to start again.
RESTARTING_EVENTS = ("clear", "undo_clear", "encrypted_chain", "recover")


def pairs_of(page):
    return [(item[b"key"].decode(), sorted(item.get(b"values", []))) for item in page[b"items"]]


class Consumer:
    """Keeps a copy of a collection with one watch, which it resumes through any node."""

    def __init__(self):
        self.position, self.copy = None, {}

    def catch_up(self, collection, node, may_restart):
        wanted = collection.expected()
        for _ in looks(every=0.001):
            try:
                page = collection.request("item.watch", position=self.position, limit=7, r="quorum", timeout_ms=1,
                                          node=node)
            except RpcError as error:
                if error.name != "POSITION_EXPIRED" or not may_restart:
                    raise
                self.position, self.copy, may_restart = None, {}, False
                continue
            self.position, pairs = page[b"position"], pairs_of(page)
            if not pairs and not page.get(b"more"):
                return expect(self.copy, wanted, f"the copy of a watch that is idle at {node.name}")
            expect(pairs, [(key, wanted.get(key, [])) for key in sorted(dict(pairs))], f"a watch at {node.name}")
            expect([bool(item.get(b"deleted")) for item in page[b"items"]], [not values for _, values in pairs],
                   "the deleted items of a watch")
            self.copy = {key: values for key, values in (self.copy | dict(pairs)).items() if values}
        raise AssertionError(f"a watch at {node.name} never becomes idle; its last items are {pairs}")


def start_consumers(collection):
    """Starts more consumers than there are members, so that each resumes elsewhere, and one lags."""
    cluster, name = collection.cluster, (collection.name, collection.collection)
    if name in cluster.consumers:
        return
    if foreign := cluster.truth.held.get(name):
        expect(error_of(lambda: collection.request("item.watch", position=foreign)), "INVALID",
               "another cluster's position")
    cluster.consumers[name] = [Consumer() for _ in range(len(cluster.members) + 1)]
    for consumer in cluster.consumers[name]:
        consumer.catch_up(collection, cluster.coordinator(), may_restart=False)
    cluster.truth.held[name] = consumer.position


def resume_consumer(collection, node, may_restart=True):
    if consumers := collection.cluster.consumers.get((collection.name, collection.collection)):
        consumers.append(consumers.pop(0))
        consumers[-1].catch_up(collection, node, may_restart)


def change_deadlines(items, number):
    for key in items.keys("touched"):
        items.touch(key, (2 + number) * HOUR)
    for key in items.keys("doomed"):
        items.update(key, ttl_ms=1)
        wait_until(lambda: not items.call("kv.get", key, r="quorum")[b"found"], f"{key} has expired", every=0.02)
        items.record(key, [])
        items.truth.expired_items += 1


def check_queries(items, node, r):
    everything = sorted(items.expected().items())
    for bounds, wanted in (({}, everything),
                           ({"start": "hot", "end": "s"}, [pair for pair in everything if "hot" <= pair[0] < "s"])):
        where = f"of {bounds} at {node.name} with r={r}"
        for reverse in (False, True):
            pages = items.pages("item.query", reverse=reverse, limit=4, r=r, node=node, **bounds)
            expect([pair for page in pages for pair in pairs_of(page)], sorted(wanted, reverse=reverse),
                   f"a query {where}")
        expect(sum(page[b"count"] for page in items.pages("item.count", r=r, node=node, **bounds)), len(wanted),
               f"the count {where}")


class Items(Feature):
    name = "items"

    @classmethod
    def inbox(cls, cluster):
        return Collection(cluster, cls.name, "inbox")

    def log(self, cluster):
        """Returns a collection in whose partition no round deletes an item."""
        return Collection(cluster, self.name, "log")

    def write(self, cluster, number):
        inbox = self.inbox(cluster)
        if not cluster.column.has_collections:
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
        self.log(cluster).put(str(number))
        start_consumers(inbox)
        start_consumers(self.log(cluster))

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
        change_deadlines(inbox, number)

    def check(self, cluster, node, r):
        if cluster.column.has_collections:
            resume_consumer(self.inbox(cluster), node)
            resume_consumer(self.log(cluster), node, may_restart=cluster.column.event in RESTARTING_EVENTS)
            check_queries(self.inbox(cluster), node, r)


class AtomicItems(Feature):
    name = "atomic items"

    @classmethod
    def jobs(cls, cluster):
        return AtomicCollection(cluster, cls.name, "jobs")

    def write(self, cluster, number):
        jobs = self.jobs(cluster)
        if not cluster.column.upgraded:
            refusal = error_of(lambda: jobs.set_defaults(items="atomic"))
            expect(refusal in ("UNSUPPORTED", "INVALID"), True, f"an early declaration is refused, with {refusal}")
            return
        if not jobs.default("items"):
            jobs.set_defaults(items="atomic")
        self.change_earlier_rounds(jobs, number)
        for kind in ("claimed", "touched"):
            jobs.atomic_put(f"{kind} {number}", if_absent=True, ttl_ms=HOUR)
        for key in ("hot", f"deleted {number}", f"doomed {number}", f"queue {number:02}"):
            jobs.put(key)
        (jobs.atomic_delete if jobs.register("on and off") else jobs.atomic_put)("on and off")
        start_consumers(jobs)

    @staticmethod
    def change_earlier_rounds(jobs, number):
        jobs.delete_range("queue", f"queue {number:02}")
        for key in jobs.keys("claimed"):
            version, seen = jobs.register(key).version.low, jobs.read(key)
            jobs.atomic_put(key, if_version=version, keep_ttl=True)
            for condition in ({"if_version": version}, {"if_absent": True}):
                expect(jobs.write("item.put", key, "late", **condition)[b"applied"], False, f"{condition} applies")
            expect(error_of(lambda: jobs.put(key, seen)), "BAD_CONTEXT", "a put after an outdated read")
        for key in jobs.keys("deleted"):
            jobs.delete(key, if_version=jobs.register(key).version.low)
        change_deadlines(jobs, number)

    def check(self, cluster, node, r):
        resume_consumer(self.jobs(cluster), node)
        if cluster.column.upgraded:
            check_queries(self.jobs(cluster), node, r)

"""Clients that write and read all the time, do what a good client does, and remember what they were told."""

import collections
import os
import random
import threading
import time

from harness import RpcError, elapse, wait_until

# So many seconds a client tries one request, at one node after the other.
PATIENCE = 30
RETRYABLE = {"NOT_READY", "OVERLOADED", "UNAVAILABLE", "TIMED_OUT", "IN_DOUBT", "STALE_RING", "CONNECTION_LOST",
             "STORAGE_FAILED"}


class Refused(Exception):
    """Nothing has happened."""


class InDoubt(Exception):
    """It may have happened."""


class GoodClient:
    """One request at a time, at one node as long as that answers. It repeats a write under the same request id."""

    def __init__(self, nodes, repeated):
        self.nodes = nodes  # a function: the nodes that a client would know of now
        self.repeated = repeated  # why requests were sent again: reason → how often
        self.connection = None
        self.sent_twice = False  # the last request, though the first attempt may have been carried out

    def call(self, method, *params):
        in_doubt, last = False, None
        deadline = time.monotonic() + PATIENCE
        while time.monotonic() < deadline:
            try:
                if self.connection is None:
                    self.connection = random.choice(self.nodes()).connect(timeout=PATIENCE)
                result = self.connection.call(method, *params)
                self.sent_twice = in_doubt
                return result
            except RpcError as error:
                last, reason = error, error.name
                in_doubt |= error.name == "IN_DOUBT"
                if error.name not in RETRYABLE:
                    break
            except ConnectionRefusedError as error:
                last, reason = error, "no connection"
            except OSError as error:
                last, reason = error, "connection lost"
                in_doubt = True
            self.repeated[reason] += 1
            self.leave()
            elapse(0.02, "backoff before a retry")
        raise (InDoubt if in_doubt else Refused)(f"{method} {params}: {last}")

    def leave(self):
        if self.connection is not None:
            self.connection.close()
            self.connection = None

    def get(self, key):
        return self.call("kv.get", key, {})

    def put(self, key, value, context=None):
        return self.call("kv.put", key, value, {"context": context, "request_id": os.urandom(16)})

    def delete(self, key, context):
        return self.call("kv.delete", key, {"context": context, "request_id": os.urandom(16)})


class Load:
    """Each client writes keys of its own once, deletes some of them, and puts its elements into sets that all share.
    From `version` 0.4 on it also counts in an atomic key, and overwrites a key that has a deadline. From 0.5 on it
    appends to a collection, which it queries and watches."""

    def __init__(self, nodes, version, clients=6, rest=0.02):
        self.version = version
        self.positions = {}  # of the watch on each collection
        self.nodes = nodes
        self.rest = rest
        self.expected = {}  # key → value, or None for a deleted one
        self.elements = collections.defaultdict(set)  # of the shared sets, by key
        self.counts = collections.Counter()
        self.repeated = collections.Counter()
        self.rounds = [0] * clients  # completed by each client
        self.words = []  # on what went wrong
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(i,), daemon=True) for i in range(clients)]
        for thread in self.threads:
            thread.start()

    def write(self, me):
        client = GoodClient(self.nodes, self.repeated)
        mine, deletable, number = [], [], 0
        while not self.stopping.wait(self.rest):
            number += 1
            own, shared = f"client {me} key {number}", f"set {number // 20}"
            if self.counted(self.put_own, client, own, f"value {number}"):
                mine.append(own)
                # The first attempt may have left a value at a node that has just died. No read finds it there, so no
                # delete replaces it, and it is back with its node.
                if not client.sent_twice:
                    deletable.append(own)
            self.counted(self.add, client, shared, f"{me}:{number}")
            self.counted(self.look, client, random.choice(mine or [own]))
            if self.version >= (0, 4):
                self.counted(self.count, client, f"counter {me}", number)
                self.counted(self.overwrite, client, f"session {me}", f"visit {number}")
            if self.version >= (0, 5):
                self.counted(self.append, client, f"chat {me}", f"{number:06}".encode())
            if number % 10 == 0 and deletable:
                self.counted(self.delete, client, random.choice(deletable))
            self.rounds[me] = number
        client.leave()
        self.counts["clients that ended in order"] += 1

    def wait_for_rounds(self, more: int) -> None:
        """Waits until every client has completed `more` further rounds, or a request has gone wrong."""
        goals = [done + more for done in self.rounds]
        wait_until(lambda: self.words or all(done >= goal for done, goal in zip(self.rounds, goals)),
                   lambda: f"the clients reach the rounds {goals}; they are at {self.rounds}")

    def counted(self, request, client, key, *value):
        """Whether it was done."""
        try:
            request(client, key, *value)
            return True
        except (Refused, InDoubt) as error:
            self.counts["in doubt" if isinstance(error, InDoubt) else "refused"] += 1
            self.words.append(str(error))
            return False

    def put_own(self, client, key, value):
        client.put(key, value)
        self.expected[key] = value.encode()
        self.counts["acknowledged"] += 1

    def add(self, client, key, element):
        """Reads the set, merges its siblings, and writes it back with the new element."""
        seen = client.get(key)
        merged = elements_of(seen[b"values"]) | {element}
        client.put(key, ",".join(sorted(merged)), seen[b"context"])
        self.elements[key].add(element)
        self.counts["acknowledged"] += 1

    def count(self, client, key, expected):
        counted = client.call("atomic.add", key, 1, {"request_id": os.urandom(16)})[b"value"]
        self.counts["acknowledged"] += 1
        if counted != expected:
            self.counts["lost"] += 1
            self.words.append(f"{key} is {counted}, not {expected}")

    def overwrite(self, client, key, value):
        client.call("kv.put", key, value, {"replace": True, "ttl_ms": 3_600_000, "request_id": os.urandom(16)})
        self.expected[key] = value.encode()
        self.counts["acknowledged"] += 1
        self.look(client, key)

    def append(self, client, collection, key):
        """Writes the last item, which a query must then find and the watch must deliver."""
        client.call("item.put", collection, key, "hello", {"request_id": os.urandom(16)})
        self.counts["acknowledged"] += 1
        last = client.call("item.query", collection, {"reverse": True, "limit": 1})
        changes = client.call("item.watch", collection, {"position": self.positions.get(collection)})
        self.positions[collection] = changes[b"position"]
        for name, page in ("query", last), ("watch", changes):
            if (key, [b"hello"]) not in [(item[b"key"], item[b"values"]) for item in page[b"items"]]:
                self.counts["lost"] += 1
                self.words.append(f"a {name} of {collection} lacks {key}: {page}")

    def delete(self, client, key):
        context = client.get(key)[b"context"]
        self.expected.pop(key, None)  # unknown, until it is done
        client.delete(key, context)
        self.expected[key] = None
        self.counts["acknowledged"] += 1

    def look(self, client, key):
        """What a client has written it can read, at any node."""
        if key in self.expected and not self.is_as_expected(key, client.get(key)[b"values"]):
            self.counts["lost"] += 1
            self.words.append(f"{key} was not as it was written, while clients wrote")
        self.counts["read"] += 1

    def is_as_expected(self, key, values):
        return values == [value for value in [self.expected[key]] if value is not None]

    def end(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()
        ended = self.counts["clients that ended in order"]
        assert ended == len(self.threads), "a client has died of a fault of its own"

    def missing_through(self, node):
        """What was acknowledged and is not there, asked of this node."""
        keys = [*self.expected, *self.elements]
        missing = []
        with node.connect() as client:
            for first in range(0, len(keys), 500):
                asked = keys[first:first + 500]
                for key, (error, reading) in zip(asked, client.call("kv.mget", asked, {})):
                    if error is not None:
                        missing.append(f"{key}: {error}")
                    elif key in self.expected and not self.is_as_expected(key, reading[b"values"]):
                        missing.append(f"{key}: {reading[b'values']}, not {self.expected[key]}")
                    elif key in self.elements and (lacking := self.elements[key] - elements_of(reading[b"values"])):
                        missing.append(f"{key} lacks {lacking}")
        return [f"{node.name}: {words}" for words in missing]


def elements_of(values):
    """Of a set, all its siblings together."""
    return {element for value in values for element in value.decode().split(",")}

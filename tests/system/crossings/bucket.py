"""Writes that go to the cluster and to its truth alike."""

import collections
import itertools
import secrets

from crossings.truth import Value, deadline_of, expect, item_kind, now_ms
from lab.nodes import RpcError

Seen = collections.namedtuple("Seen", "context labels")
SERIALS = itertools.count()


class Bucket:
    """The keys of one bucket that start with the cluster's `prefix`."""

    kind, atomic_kind = "plain", "atomic"

    def __init__(self, cluster, name):
        self.cluster, self.truth, self.name = cluster, cluster.truth, name

    def full_name(self, key, kind=None):
        return self.name, kind or self.kind, self.cluster.prefix + key

    def call(self, method, key, *params, node=None, **options):
        options["bucket"] = self.name
        return self.cluster.call(method, self.cluster.prefix + key, *params, options, node=node)

    def write(self, method, key, *params, **options):
        return self.call(method, key, *params, **{"request_id": secrets.token_bytes(16), **options})

    def values(self, key, kind=None):
        return self.truth.keys.get(self.full_name(key, kind), [])

    def keys(self, start, kind=None):
        """Returns the existing keys that start like this."""
        prefix = self.cluster.prefix
        return sorted(key.removeprefix(prefix) for bucket, its_kind, key in self.truth.keys
                      if (bucket, its_kind) == (self.name, kind or self.kind) and key.startswith(prefix + start))

    def fresh(self, key):
        """Returns a value that no other write has."""
        return f"<{self.name} {key} {next(SERIALS)}>".encode()

    def default(self, option):
        return self.truth.defaults.get(self.name, {}).get(option)

    def set_defaults(self, **defaults):
        self.cluster.change_policy("bucket.set", self.name, defaults)
        self.truth.defaults.setdefault(self.name, {}).update(defaults)

    def record(self, key, values, kind=None):
        self.truth.keys[self.full_name(key, kind)] = values
        if not values:
            del self.truth.keys[self.full_name(key, kind)]

    def unseen(self, key, seen):
        return [value for value in self.values(key) if not seen or value.label not in seen.labels]

    def record_put(self, key, content, seen, sent_ms, options):
        replaces = options.get("replace", not seen and self.default("conflicts") == "latest")
        deadline = deadline_of(options.get("ttl_ms", self.default("ttl_ms")), sent_ms)
        value = Value(content, deadline, options.get("content_type", ""))
        self.record(key, [value] if replaces else [*self.unseen(key, seen), value])

    def read(self, key, **options):
        reply = self.call("kv.get", key, **{"r": "quorum", "large": True, **options})
        labels = sorted(value if isinstance(value, bytes) else b"%d bytes" % value[b"size"]
                        for value in reply[b"values"])
        expect(labels, sorted(value.label for value in self.values(key)), f"a read of {self.name}/{key}")
        return Seen(reply[b"context"], labels)

    def put(self, key, seen=None, **options):
        content, sent_ms = self.fresh(key), now_ms()
        reply = self.write("kv.put", key, content, context=seen and seen.context, **options)
        self.record_put(key, content, seen, sent_ms, options)
        return reply

    def update(self, key, **options):
        return self.put(key, self.read(key), **options)

    def put_must_fail(self, key, **options):
        """Asserts that the put is not acknowledged. If it is in doubt, a retry with w=quorum completes it."""
        content, sent_ms = self.fresh(key), now_ms()
        options = {"bucket": self.name, "request_id": secrets.token_bytes(16), **options}
        try:
            self.cluster.call_once("kv.put", self.cluster.prefix + key, content, options)
        except RpcError as error:
            if error.name == "IN_DOUBT":
                self.write("kv.put", key, content, **options | {"w": "quorum"})
                self.record_put(key, content, None, sent_ms, options)
            elif error.name not in ("UNAVAILABLE", "DISK_FULL"):
                raise
        else:
            raise AssertionError(f"a put of {self.name}/{key} was acknowledged without enough replicas")

    def delete(self, key, seen=None, **options):
        self.write("kv.delete", key, context=seen and seen.context, **options)
        self.record(key, self.unseen(key, seen) if seen else [])

    def touch(self, key, ttl_ms):
        sent_ms = now_ms()
        expect(self.write("kv.touch", key, ttl_ms)[b"found"], bool(self.values(key)), f"a touch finds {key}")
        for value in self.values(key):
            value.deadline = deadline_of(ttl_ms, sent_ms)

    def register(self, key):
        """Returns the Value of an atomic key, or None."""
        return next(iter(self.values(key, self.atomic_kind)), None)

    def record_atomic(self, key, content, deadline):
        version = self.truth.next_version(self.full_name(key, self.atomic_kind))
        self.record(key, [Value(content, deadline, version=version)], self.atomic_kind)

    def atomic_put(self, key, **options):
        """Returns the new version."""
        content, sent_ms, old = self.fresh(key), now_ms(), self.register(key)
        reply = self.write("atomic.put", key, content, **options)
        expect(reply[b"applied"], True, f"atomic.put of {key} with {options} is applied")
        deadline = deadline_of(options.get("ttl_ms", self.default("ttl_ms")), sent_ms)
        self.record_atomic(key, content, old.deadline if old and options.get("keep_ttl") else deadline)
        self.register(key).version.pin(reply[b"version"])
        expect(reply[b"version"], self.register(key).version, f"the new version of {key}")
        self.truth.versions[self.full_name(key, self.atomic_kind)] = reply[b"version"]
        return reply[b"version"]

    def atomic_delete(self, key):
        expect(self.write("atomic.delete", key)[b"applied"], bool(self.register(key)), f"atomic.delete finds {key}")
        self.record(key, [], self.atomic_kind)


class Collection(Bucket):
    """The items of one collection, which take the writes of plain keys."""

    def __init__(self, cluster, bucket, collection):
        super().__init__(cluster, bucket)
        self.collection, self.kind = collection, item_kind(collection)

    def request(self, method, *params, node=None, **options):
        return self.cluster.call(method, self.collection, *params, {"bucket": self.name, **options}, node=node)

    def call(self, method, key, *params, large=None, **options):
        return self.request(method.replace("kv.", "item."), self.cluster.prefix + key, *params, **options)

    def pages(self, method, **options):
        pages = [self.request(method, **options)]
        while cursor := pages[-1][b"cursor"]:
            pages.append(self.request(method, cursor=cursor, **options))
        return pages

    def delete_range(self, start, end):
        keys, prefix = [key for key in self.keys("") if start <= key < end], self.cluster.prefix
        pages = self.pages("item.delete_range", start=prefix + start, end=prefix + end)
        for key in keys:
            self.record(key, [])
        expect(sum(page[b"deleted"] for page in pages), len(keys), f"items deleted from {start} to {end}")

    def expected(self):
        """Returns the sorted values of each item, whatever its prefix."""
        return {key: sorted(value.content for value in values)
                for (bucket, kind, key), values in self.truth.keys.items() if (bucket, kind) == (self.name, self.kind)}


class AtomicCollection(Collection):
    """The atomic items of one collection, which take the writes of atomic keys as well."""

    def __init__(self, cluster, bucket, collection):
        super().__init__(cluster, bucket, collection)
        self.kind = self.atomic_kind = item_kind(collection, atomic=True)

    def call(self, method, key, *params, **options):
        if method.startswith("atomic."):
            return Bucket.call(self, method, key, *params, collection=self.collection, **options)
        return super().call(method, key, *params, **options)

    def record_put(self, key, content, seen, sent_ms, options):
        self.record_atomic(key, content, deadline_of(options.get("ttl_ms"), sent_ms))

    def touch(self, key, ttl_ms):
        super().touch(key, ttl_ms)
        self.record_atomic(key, self.register(key).content, self.register(key).deadline)

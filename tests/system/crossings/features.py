"""The rows of the table."""

import concurrent.futures
import contextlib
import hashlib
import http.client
import os
import secrets
import struct
import urllib.parse

import redis_harness
from crossings.cluster import ADMIN, TRANSIENT, Cluster, eventually
from crossings.truth import HOUR, INLINE_MAX, deadline_of, expect, now_ms
from harness import wait_until
from lab.nodes import KVNODE, PATIENCE, Client, RpcError, looks
from starling import _placement

FEATURES = []


def error_of(call):
    """Returns the name of the error that the call gets, or None."""
    try:
        call()
    except RpcError as error:
        return error.name
    return None


class Feature:
    """A row. It owns the buckets that start with its name, and their keys are compared with the truth for it."""

    name = ""
    settings = {}  # of all nodes

    def __init_subclass__(cls):
        FEATURES.append(cls())

    def owns(self, bucket):
        return bucket.startswith(self.name)

    def write(self, cluster, number):
        """Runs round `number`: creates state, and changes that of earlier rounds, so that a missed round shows."""
        raise NotImplementedError

    def check(self, cluster, node, r):
        """Asserts, through this node, what a listing of keys does not show."""

    def check_healed(self, cluster):
        """Asserts what holds only once all members are up and repaired."""


class Siblings(Feature):
    name = "siblings"

    def write(self, cluster, number):
        bucket = cluster.bucket(self.name)
        for key in bucket.keys("resolved"):
            bucket.update(key)
        for key in bucket.keys("growing"):
            bucket.put(key)
        for kind in ("kept", "resolved", "growing"):
            for content_type in ("text/plain", None, "text/html"):
                bucket.put(f"{kind} {number}", **{"content_type": content_type} if content_type else {})
        self.use_old_context(cluster, bucket)

    def use_old_context(self, cluster, bucket):
        """A context from the previous round replaces exactly what it saw, and only in its own cluster."""
        origin, seen = cluster.truth.held.get((self.name, cluster.prefix), (None, None))
        if origin == cluster.name:
            bucket.put("slow client", seen)
        elif origin:
            expect(error_of(lambda: bucket.put("slow client", seen)), "BAD_CONTEXT", "another cluster's context")
        bucket.put("slow client")
        cluster.truth.held[self.name, cluster.prefix] = cluster.name, bucket.read("slow client")
        bucket.put("slow client")


class Overwrite(Feature):
    name = "overwrite"

    def write(self, cluster, number):
        bucket = cluster.bucket(self.name)
        for key in bucket.keys("again"):
            bucket.put(key, replace=True)
        bucket.put(f"again {number}")
        bucket.put(f"again {number}")
        for key in ("hot", "hot", f"kept {number}", f"then a sibling {number}"):
            bucket.put(key, replace=True)
        bucket.put(f"then a sibling {number}")


class Ttl(Feature):
    name = "ttl"

    def write(self, cluster, number):
        bucket = cluster.bucket(self.name)
        for key in bucket.keys("touched"):
            bucket.touch(key, (2 + number) * HOUR)
        for key in bucket.keys("persisted"):
            bucket.touch(key, 0)
        for kind in ("kept", "touched", "persisted", "mixed"):
            bucket.put(f"{kind} {number}", ttl_ms=HOUR)
        bucket.put(f"mixed {number}")
        # The permanent value that an expired one has replaced must not return.
        for key in bucket.keys("doomed"):
            bucket.update(key, ttl_ms=100)
            wait_until(lambda: not bucket.call("kv.exists", key, r="quorum"), f"{key} has expired")
            bucket.record(key, [])
            cluster.truth.uncounted += 1
        bucket.put(f"doomed {number}")


class Deletes(Feature):
    name = "deletes"

    def write(self, cluster, number):
        bucket = cluster.bucket(self.name)
        bucket.set_defaults(r="quorum")  # for deletes without a context
        for key in bucket.keys("with context"):
            bucket.delete(key, bucket.read(key))
        for key in bucket.keys("without context"):
            bucket.delete(key)
        for key in bucket.keys("concurrent"):
            seen = bucket.read(key)
            bucket.put(key)
            bucket.delete(key, seen)
        for key in bucket.keys("atomic", "atomic"):
            bucket.atomic_delete(key)
        for kind in ("with context", "without context", "concurrent", "at once"):
            bucket.put(f"{kind} {number}")
        bucket.delete(f"at once {number}")
        bucket.atomic_put(f"atomic {number}")
        (bucket.delete if bucket.values("on and off") else bucket.put)("on and off")


class AtomicKeys(Feature):
    name = "atomic"

    def owns(self, bucket):
        return bucket == self.name

    def write(self, cluster, number):
        bucket = cluster.bucket(self.name)
        for key in bucket.keys("swapped", "atomic"):
            version = bucket.register(key).version.low
            bucket.atomic_put(key, if_version=version, keep_ttl=True)
            for condition in ({"if_version": version}, {"if_absent": True}):
                expect(bucket.write("atomic.put", key, "late", **condition)[b"applied"], False, f"{condition} applies")
        bucket.atomic_put(f"swapped {number}", if_absent=True, ttl_ms=HOUR)
        bucket.atomic_put(f"kept {number}")
        bucket.put(f"kept {number}")  # a plain key of the same name
        (bucket.atomic_delete if bucket.register("lock") else bucket.atomic_put)("lock")
        self.count(cluster, bucket)

    def count(self, cluster, bucket):
        """Retries the previous round's increment, which must not count again, and makes another."""
        origin, request_id, total = cluster.truth.held.get((self.name, cluster.prefix), (None, None, None))
        if origin == cluster.name and bucket.register("counter"):
            expect(bucket.write("atomic.add", "counter", 1, request_id=request_id)[b"value"], total, "a retried add")
        total = 1 + (int(bucket.register("counter").content) if bucket.register("counter") else 0)
        request_id = secrets.token_bytes(16)
        expect(bucket.write("atomic.add", "counter", 1, request_id=request_id)[b"value"], total, "the counter")
        bucket.record_atomic("counter", b"%d" % total, None)
        cluster.truth.held[self.name, cluster.prefix] = cluster.name, request_id, total


class IdempotencyKeys(Feature):
    name = "idempotency"

    def post(self, node, target, body, key):
        headers = {"Authorization": f"Bearer {node.login.token}", "Idempotency-Key": key}
        for _ in looks(every=0.2):
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.http, PATIENCE)) as connection:
                connection.connect()
                connection.sock = node.login.secure(connection.sock)
                connection.request("POST", f"{target}&bucket={self.name}", body, headers)
                response = connection.getresponse()
                answer = response.read()
            if response.status < 500:
                break
        expect(response.status, 200, f"{target} answers {answer}")
        return answer

    def write(self, cluster, number):
        """Overwrites a key and counts. Then repeats the previous round's requests, which must change nothing."""
        nodes = [node for node in (cluster.coordinator() for _ in cluster.members) if node.program == KVNODE]
        if not nodes:  # older releases ignore the header
            return
        bucket, key = cluster.bucket(self.name), urllib.parse.quote(cluster.prefix + "key")
        content, total = bucket.fresh("key"), 1 + (int(bucket.register("key").content) if bucket.register("key") else 0)
        requests = [(f"/v1/kv/{key}?replace", content, secrets.token_hex()),
                    (f"/v1/atomic/{key}?add=1", None, secrets.token_hex())]
        answers = {request: self.post(nodes[0], *request) for request in requests}
        bucket.record_put("key", content, None, now_ms(), {"replace": True})
        bucket.record_atomic("key", b"%d" % total, None)
        origin, earlier = cluster.truth.held.get((self.name, cluster.prefix), (None, {}))
        for request, answer in (answers | (earlier if origin == cluster.name else {})).items():
            expect(self.post(nodes[-1], *request), answer, "the answer to a repeat")
        cluster.truth.held[self.name, cluster.prefix] = cluster.name, answers


class Locks(Feature):
    name = "locks"

    def write(self, cluster, number):
        """Passes a lock along its queue while a waiter watches it through another node."""
        bucket, key = cluster.bucket(self.name), f"lock {number}"
        version = bucket.atomic_put(key, if_absent=True)
        if not cluster.column.has_collections:  # lock queues came with them
            return
        for waiter in ("cancelled", "first", "second"):
            expect(bucket.write("atomic.put", key, waiter, if_absent=True, queue_ms=60_000)[b"applied"], False, waiter)
        bucket.write("atomic.delete", key, if_value="cancelled")

        def watch(node):
            with node.connect() as client:
                params = cluster.prefix + key, version, {"bucket": self.name}
                return wait_until(lambda: client.call("atomic.watch", *params), "the watch ends", tolerate=RpcError)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            woken = pool.submit(watch, cluster.coordinator())
            bucket.write("atomic.delete", key, if_version=version)
            expect(woken.result(timeout=20)[b"value"], b"first", "the next holder, before the watch's own timeout")
        bucket.write("atomic.delete", key, if_value="second")
        bucket.atomic_put(key)


class RedisClient(redis_harness.RespClient):
    def __init__(self, node, database):
        super().__init__(node.redis)
        self.stream.close()
        self.socket = node.login.secure(self.socket)
        self.stream = self.socket.makefile("rb")
        expect([self("AUTH", node.login.token), self("SELECT", database)], [b"+OK"] * 2, "AUTH and SELECT")

    def __call__(self, *words):
        for _ in looks(every=0.2):
            reply = super().__call__(*words)
            if not isinstance(reply, bytes) or not reply.startswith(tuple(f"-{name}".encode() for name in TRANSIENT)):
                break
        return reply


class RedisKeys(Feature):
    name = "redis"

    def owns(self, bucket: str) -> bool:
        return bucket == "redis3"

    def write(self, cluster, number):
        bucket, redis = cluster.bucket("redis3"), RedisClient(cluster.coordinator(), 3)

        def run(command, key, *words, reply, content, ttl_ms=0):
            sent_ms = now_ms()
            expect(redis(command, cluster.prefix + key, *words), reply, f"{command} {key}")
            if content:
                bucket.record_atomic(key, content, deadline_of(ttl_ms, sent_ms))
            else:
                bucket.record(key, [], "atomic")

        for key in bucket.keys("deleted", "atomic"):
            run("DEL", key, reply=b":1", content=None)
        for key in bucket.keys("session", "atomic"):
            ttl_ms = (2 + number) * HOUR
            run("PEXPIRE", key, ttl_ms, reply=b":1", content=bucket.register(key).content, ttl_ms=ttl_ms)
        for key in (f"kept {number}", f"deleted {number}", f"session {number}"):
            content = bucket.fresh(key)
            run("SET", key, content, "NX", "PX", HOUR, reply=b"+OK", content=content, ttl_ms=HOUR)
        total = 1 + (int(bucket.register("visits").content) if bucket.register("visits") else 0)
        run("INCR", "visits", reply=b":%d" % total, content=b"%d" % total)
        redis.close()

    def check(self, cluster, node, r):
        if r == "one":
            return  # a Redis read always asks a majority
        redis = RedisClient(node, 3)
        wanted = {key: (b"$ " + value.content, b":%d" % (value.deadline.low if value.deadline else -1))
                  for (bucket, _, key), (value, *_) in cluster.truth.keys.items() if bucket == "redis3"}
        keys = [key[2:].decode() for key in redis("KEYS", "*")]
        expect({key: (redis("GET", key), redis("PEXPIRETIME", key)) for key in keys}, wanted, f"Redis at {node.name}")
        redis.close()


class RedisCollections(Feature):
    name = "collections"

    def owns(self, bucket: str) -> bool:
        return bucket == "redis4"

    def write(self, cluster: Cluster, number: int) -> None:
        """Adds one element to a key of each type. It sorts last, so it extends the stored form."""
        if not cluster.column.has_collections:
            return
        bucket, redis = cluster.bucket("redis4"), RedisClient(cluster.coordinator(), 4)
        member = b"round %04d" % number
        for kind, command, words, items in (("hash", "HSET", [member, b"\xff"], [member, b"\xff"]),
                                            ("set", "SADD", [member], [member]),
                                            ("zset", "ZADD", [b"0.1", member], [member, struct.pack("<d", 0.1)]),
                                            ("list", "RPUSH", [member], [member])):
            old = bucket.register(kind)
            stored = (old.content if old else b"") + b"".join(bytes([len(item)]) + item for item in items)
            count = stored.count(b"round") if kind == "list" else 1
            expect(redis(command, cluster.prefix + kind, *words), b":%d" % count, command)
            bucket.record_atomic(kind, stored, None)
            bucket.register(kind).content_type = kind
        redis.close()


class LargeValues(Feature):
    name = "large"
    HALF = INLINE_MAX // 2

    def begin(self, bucket, key, number):
        """Uploads half of a value. Its size tells it from those of other rounds."""
        content = (bucket.fresh(key) + os.urandom(INLINE_MAX + number))[:INLINE_MAX + 1 + number]
        token = bucket.call("kv.upload_begin", key)[b"upload"]
        return content, bucket.cluster.call("kv.upload_write", token, content[:self.HALF])[b"upload"]

    def finish(self, bucket, key, content, token, **options):
        token = bucket.cluster.call("kv.upload_write", token, content[self.HALF:])[b"upload"]
        seen, sent_ms = bucket.read(key), now_ms()
        bucket.cluster.call("kv.upload_commit", token,
                            {"context": seen.context, "request_id": secrets.token_bytes(16), **options})
        bucket.record_put(key, content, seen, sent_ms, options)

    def write(self, cluster, number):
        """Each upload spans two rounds, and replaces the value of the one before."""
        bucket = cluster.bucket(self.name)
        origin, *upload = cluster.truth.held.get((self.name, cluster.prefix), (None,))
        if origin != cluster.name:
            upload = self.begin(bucket, "film", 2 * number)
        self.finish(bucket, "film", *upload, content_type="video/mp4", ttl_ms=(1 + number) * HOUR)
        bucket.put("film")  # a small sibling
        cluster.truth.held[self.name, cluster.prefix] = cluster.name, *self.begin(bucket, "film", 2 * number + 1)

    def check(self, cluster, node, r):
        if r != "one" and node is not cluster.running()[-1]:
            return  # one quorum read is enough
        for (bucket, _, key), values in cluster.truth.keys.items():
            if self.owns(bucket):
                reply = cluster.call("kv.get", key, {"bucket": bucket, "large": True, "r": r}, node=node)
                handle, = (value[b"read"] for value in reply[b"values"] if isinstance(value, dict))
                content = b"".join(cluster.call("kv.read", handle, offset, INLINE_MAX, {"r": r}, node=node)
                                   for offset in (0, INLINE_MAX))
                expect(content in [value.content for value in values], True, f"{key} at {node.name} is intact")


class BucketDefaults(Feature):
    name = "defaults"

    def write(self, cluster, number):
        shared, new = cluster.bucket(self.name), cluster.bucket(f"{self.name} {number}")
        new.put("older siblings")
        new.put("older siblings")
        new.set_defaults(conflicts="latest", ttl_ms=HOUR)
        shown = new.call("kv.get", "older siblings", r="quorum")[b"values"][:1]  # readers see only one from now on
        new.record("older siblings", [value for value in new.values("older siblings") if value.content in shown])
        shared.put(f"under the previous default {number}")
        shared.set_defaults(ttl_ms=(2 + number) * HOUR)
        for bucket in (shared, new, cluster.bucket(f"{self.name} 0")):
            bucket.put(f"twice {number}")
            bucket.put(f"twice {number}")
            bucket.put(f"permanent {number}", ttl_ms=0)
            bucket.put(f"permanent {number}", ttl_ms=0, replace=False)
            bucket.atomic_put(f"atomic {number}")
            bucket.atomic_put(f"permanent {number}", ttl_ms=0)

    def check(self, cluster, node, r):
        listed = cluster.call("bucket.list", {"defaults_only": True}, node=node)[b"buckets"]
        found = {entry[b"name"].decode(): {option: value.decode() if isinstance(value, bytes) else value
                                           for option in ("conflicts", "ttl_ms", "r", "w")
                                           if (value := entry.get(option.encode())) not in (None, b"siblings")}
                 | ({"items": "atomic"} if entry.get(b"atomic_items") else {}) for entry in listed}
        expect(found, cluster.truth.defaults, f"bucket defaults at {node.name}")


class Users(Feature):
    name = "users"
    BUCKETS = ("users a", "users b")

    @staticmethod
    def hash_of(token):
        return hashlib.blake2b(token.encode(), digest_size=32).hexdigest()

    def write(self, cluster, number):
        users, (first, second) = cluster.truth.users, self.BUCKETS
        if leaver := next((name for name in users if name.startswith("leaver")), None):
            cluster.change_policy("user.remove", leaver)
            cluster.truth.revoked_tokens.append(users.pop(leaver)["token"])
        if "app" in users:
            cluster.truth.revoked_tokens.append(users["app"]["token"])
            users["app"]["token"] = secrets.token_hex()
            cluster.change_policy("user.rotate", "app", self.hash_of(users["app"]["token"]))
            cluster.change_policy("user.revoke" if users["app"]["read"] else "user.grant", "app", {"read": [second]})
            users["app"]["read"] = [] if users["app"]["read"] else [second]
        for name, grants in (("app", {"read": [second], "write": [first]}),
                             (f"leaver-{number}", {"read": [first], "write": []})):
            if name not in users:
                token = secrets.token_hex()
                cluster.change_policy("user.add", name, self.hash_of(token), grants)
                users[name] = {"token": token, **grants}
        cluster.bucket(first).put(str(number))

    def rights(self, node, token):
        """Returns the buckets that the token reads and writes, or None if it cannot log in."""
        with Client(node.client) as client:
            client.socket = node.login.secure(client.socket)
            if error_of(lambda: client.call("hello", {"token": token})) == "UNAUTHENTICATED":
                return None
            return [[bucket for bucket in self.BUCKETS
                     if error_of(lambda: client.call(*request, {"bucket": bucket})) != "DENIED"]
                    for request in (("kv.get", "absent"), ("kv.touch", "absent", 0))]

    def check(self, cluster, node, r):
        users = cluster.truth.users
        listed = {user[b"name"].decode(): user[b"token_hash"].decode()
                  for user in cluster.call("user.list", node=node)[b"users"]}
        expect(listed, {ADMIN: self.hash_of(cluster.login.token)}
               | {name: self.hash_of(user["token"]) for name, user in users.items()}, f"users at {node.name}")
        expect({name: self.rights(node, user["token"]) for name, user in users.items()},
               {name: [sorted(user["read"] + user["write"]), user["write"]] for name, user in users.items()},
               f"permissions at {node.name}")
        for token in cluster.truth.revoked_tokens:
            expect(self.rights(node, token), None, f"the rights of a revoked token at {node.name}")


def replica_names(ring, bucket, key):
    partition = _placement.partition_of(_placement.token_of(bucket.encode(), key.encode()), len(ring[b"assignment"]))
    return {ring[b"members"][member][b"name"].decode() for member in ring[b"assignment"][partition]}


class QuorumSettings(Feature):
    """Reads default to one replica on all nodes. No command may let that weaken what it promises."""

    name = "quorum"
    settings = {"quorum.read": "one"}

    def write(self, cluster, number):
        usual, strict = cluster.bucket(self.name), cluster.bucket(f"{self.name} all")
        for key in usual.keys("updated"):
            usual.update(key)
        for index in range(24):  # most partitions get a key
            usual.put(f"{'updated' if index < 4 else 'kept'} {number}.{index}")
        strict.set_defaults(r="one", w="all")
        ring, key = cluster.call("cluster.ring"), str(number)
        if replica_names(ring, strict.name, cluster.prefix + key) & {node.name for node in cluster.impaired()}:
            strict.put_must_fail(key)
        else:
            strict.put(key)
            for node in cluster.running() if ring[b"stage"] == b"settled" else ():
                strict.read(key, r=None, node=node)


class SloppyWrites(Feature):
    """With three nodes there is no fallback node, so a sloppy write must not claim one."""

    name = "sloppy"

    def write(self, cluster, number):
        bucket, ring = cluster.bucket(self.name), cluster.call("cluster.ring")
        for key in bucket.keys("deleted"):
            bucket.delete(key, bucket.read(key), sloppy=True)
        for key in bucket.keys("updated"):
            bucket.update(key, sloppy=True)
        names = {member[b"id"]: member[b"name"].decode() for member in ring[b"members"]}
        for key in (f"{kind} {number}.{index}" for kind in ("kept", "updated", "deleted") for index in range(2)):
            replicas = replica_names(ring, bucket.name, cluster.prefix + key)
            fallbacks = {node.name for node in cluster.members if node not in cluster.impaired()} - replicas
            if not replicas & {node.name for node in cluster.impaired()}:
                bucket.put(key, sloppy=True, w="all")
            elif fallbacks:
                reply = bucket.put(key, sloppy=True, w="all")
                expect({names[node] for node in reply.get(b"stand_ins", [])}, fallbacks, f"fallback nodes of {key}")
            else:
                bucket.put_must_fail(key, sloppy=True, w="all")
                bucket.update(key, sloppy=True)

    def check_healed(self, cluster):
        def all_delivered():
            for node in cluster.members:
                owed = [peer for peer in node.call("repair.status")[b"peers"] if peer[b"hints_owed"]]
                expect(owed, [], f"the hints on {node.name}")
        eventually(all_delivered)


class Zones(Feature):
    name = "zones"

    def write(self, cluster, number):
        for index in range(8):
            cluster.bucket(self.name).put(f"{number}.{index}")

    def check_healed(self, cluster):
        zones = {node.name: node.settings["node.zone"] for node in cluster.members}
        for node in cluster.members:
            ring = cluster.call("cluster.ring", node=node)
            names = [member[b"name"].decode() for member in ring[b"members"]]
            expect(dict(zip(names, (member[b"zone"].decode() for member in ring[b"members"]))), zones, "zones")
            lists = [[names[member] for member in replicas] for replicas in ring[b"assignment"]]
            expect({len({zones[name] for name in replicas}) for replicas in lists}, {min(3, len(set(zones.values())))},
                   "zones per partition")
            held = [partition[b"partition"] for partition in node.call("repair.status")[b"partitions"]]
            expect(sorted(held), [number for number, replicas in enumerate(lists) if node.name in replicas],
                   f"the partitions of {node.name}")


class Reports(Feature):
    """Counts and health as kvcli reports them. Events check the reports of their own commands in this row."""

    name = "reports"

    def write(self, cluster, number):
        cluster.bucket(self.name).put(str(number))
        cluster.bucket(self.name).atomic_put(str(number))
        for node in cluster.impaired():
            def is_named():
                problems = cluster.kvcli_json("status", node=cluster.coordinator(), code=1)["problems"]
                expect(any(node.name in problem["what"] for problem in problems), True, f"{problems} name {node.name}")
            eventually(is_named)

    def check(self, cluster, node, r):
        if r != "one":
            buckets = [bucket for bucket, _, _ in cluster.truth.keys]
            for bucket in (self.name, QuorumSettings.name):
                expect(cluster.kvcli_json("count", bucket, "--atomic", node=node)["keys"], buckets.count(bucket),
                       f"kvcli count {bucket} at {node.name}")

    def check_healed(self, cluster):
        def sizes_are_exact():  # once expired keys are swept
            listed = cluster.call("bucket.list")[b"buckets"]
            buckets = [bucket for bucket, _, _ in cluster.truth.keys]
            expect({entry[b"name"].decode(): entry[b"keys"] for entry in listed if entry[b"keys"]},
                   {bucket: buckets.count(bucket) for bucket in buckets}, "the keys in bucket.list")
        eventually(sizes_are_exact)

        def is_healthy(node):  # a cluster that has shrunk to two members reports that, and nothing else
            wanted = ["each key is on 2 instead of 3 nodes"] if len(cluster.members) < 3 else []
            problems = cluster.kvcli_json("status", node=node, code=len(wanted))["problems"]
            expect([problem["what"].split(",")[0] for problem in problems], wanted, f"problems at {node.name}")
        for node in cluster.members:
            eventually(lambda: is_healthy(node))

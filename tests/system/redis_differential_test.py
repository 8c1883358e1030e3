"""Random commands, also wrong ones, get the same replies from redis-server and from Starling.

REDIS_SEEDS=100 runs more seeds. The generator avoids the differences that docs/redis.md lists."""

import os
import random
import shutil
import subprocess
import time

import harness
from redis_harness import RedisTest, needs_redis_tools

SEEDS = int(os.environ.get("REDIS_SEEDS", "8"))
STEPS = 1000
DAY = 86_400
KEYS = ["a", "b", "ab", "c*", "k\0\r\n"]
INTEGERS = [0, 1, -1, 7, 2**63 - 1, -2**63, 2**63, "007", "-0", "+1", " 1", "1.5", "", "x"]
FLOATS = ["0.1", "-2.5e3", "1e-30", "1e300", "1e9999", "0x10", "inf", "nan", "1 "]
PATTERNS = ["*", "a*", "?", "[a-b]*", "[^a]*", "c\\*", "*b", "k?*", "[", "", "*[\\*]"]

# In a template, a lowercase word stands for a random choice.
ONE_KEY = """
    GET key, SET key value, SET key value option, SET key value option option, SET key value option option option,
    SETNX key value, SETEX key ex value, PSETEX key px value, GETSET key value, GETDEL key, GETEX key, GETEX key option,
    GETEX key option option, APPEND key value, STRLEN key, INCR key, DECR key, INCRBY key integer, DECRBY key integer,
    INCRBYFLOAT key value, TYPE key, EXPIRE key ex flags, PEXPIRE key px flags, EXPIREAT key exat flags,
    PEXPIREAT key pxat flags, TTL key, PTTL key, EXPIRETIME key, PEXPIRETIME key, PERSIST key""".split(",")
SEVERAL_KEYS = ["MGET key key key", "MSET key value key value", "DEL key key", "UNLINK key", "EXISTS key key key"]
QUEUEABLE = [*ONE_KEY, *SEVERAL_KEYS, "PING", "ECHO value", "UNWATCH"]
OTHERS = ["KEYS pattern", "DBSIZE", "SELECT database", "FLUSHDB", "SCAN 0 COUNT count MATCH pattern",
          "SCAN 0 TYPE type COUNT count", "SCAN X", "EXEC", "DISCARD", "HELLO protocol"]


class Generator(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.now = int(time.time())
        # No lifetime is used twice, so that GT and LT do not depend on timing.
        self.days = self.sample(range(1, 30_000), 5 * STEPS)

    def time(self, unit):
        if self.random() < 0.2:
            return self.choice([0, -1, "x", "1.5", 2**63, *([5] if unit.endswith("at") else [2**63 - 1])])
        seconds = self.days.pop() * DAY + (self.now if unit.endswith("at") else 0)
        return seconds * 1000 if unit.startswith("p") else seconds

    def expand(self, template, keys):
        choices = {"key": keys, "value": INTEGERS + FLOATS, "integer": INTEGERS, "pattern": PATTERNS,
                   "database": [0, 0, 1, 15, 16, -1, "x"], "count": [1000, 1000, 0, "x"], "type": ["string", "list"],
                   "protocol": [2, 3, 4, "x"]}
        for word in template.split():
            if word == "option":
                options = ["NX", "XX", "GET", "KEEPTTL", "PERSIST", "EX ex", "PX px", "EXAT exat", "PXAT pxat"]
                yield from self.expand(self.choice(options), keys)
            elif word == "flags":
                yield from self.choices(["NX", "xx", "GT", "LT"], k=self.randrange(3))
            elif word in choices:
                yield self.choice(choices[word])
            else:
                yield self.time(word) if word.islower() else self.choice([word, word.lower()])

    def command(self, templates, keys=KEYS):
        words = list(self.expand(self.choice(templates), keys))
        if self.random() < 0.1:
            return self.choice([words[:-1] or words, [*words, keys[0]]])
        return words

    def step(self):
        kind = self.random()
        if kind < 0.08:
            # Redis's DBSIZE counts an expired key until something reads it.
            return [["MGET", *KEYS], self.command(OTHERS)]
        if kind < 0.9:
            return [self.command(QUEUEABLE)]
        keys, before = KEYS, []
        if kind < 0.95:
            keys = [self.choice(KEYS[:4])]
            before = [["WATCH", *keys], self.command(ONE_KEY, keys)]
        queued = [self.command([*QUEUEABLE, "MULTI", "WATCH key"], keys) for _ in range(self.randrange(6))]
        return [*before, ["MULTI"], *queued, self.choice([["EXEC"]] * 5 + [["DISCARD"]])]

    def comparable(self, words, reply):
        """Removes the order of keys, the server's identity, and the seconds that pass during the test."""
        name = words[0].upper()
        if isinstance(reply, bytes):
            if not name.endswith(("TTL", "EXPIRETIME")) or not reply[1:].isdigit():
                return reply
            seconds = int(reply[1:]) / (1000 if name.startswith("P") else 1)
            return reply[:1], round((seconds - (self.now if name.endswith("TIME") else 0)) / DAY)
        if name == "HELLO":
            return list(reply) if isinstance(reply, dict) else reply[::2]
        if name == "SCAN":
            return reply[0], sorted(reply[1])
        return sorted(reply) if name == "KEYS" else reply

    def run(self, client, commands):
        replies, queued = [], []
        for words in commands:
            reply = client(*words)
            if reply == b"+QUEUED":
                queued.append(words)
            if words == ["EXEC"] and isinstance(reply, list):
                reply = [self.comparable(*pair) for pair in zip(queued, reply, strict=True)]
            replies.append(self.comparable(words, reply))
        return replies


@needs_redis_tools
class Differential(RedisTest):
    maxDiff = None

    def start_redis(self):
        """Debian's redis-server is a link to redis-check-rdb, which redis-tools installs without a service."""
        port, log = next(harness.PORTS), self.root / "redis.log"
        log.touch()
        command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", "--logfile", log]
        server = subprocess.Popen(command, executable=shutil.which("redis-check-rdb"), cwd=self.root)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.wait_until(lambda: "Ready to accept" in log.read_text())
        return port

    def test_the_replies_are_the_same(self):
        node = self.lone_node(redis__multi_key="per_key", storage__engine="memory", cluster__partitions=16)
        ports = self.start_redis(), node.redis
        for seed in range(SEEDS):
            with self.subTest(seed=seed):
                generator = Generator(seed)
                theirs, ours = map(self.connect, ports)
                for number, commands in enumerate([[["FLUSHALL"]], *(generator.step() for _ in range(STEPS))]):
                    self.assertEqual(generator.run(ours, commands), generator.run(theirs, commands),
                                     f"step {number}: {commands}")


if __name__ == "__main__":
    harness.main()

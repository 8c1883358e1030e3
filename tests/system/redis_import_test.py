"""`kvcli import-redis` and MIGRATE, from a real server. $REDIS_SERVER names another than redis-server."""

import json
import os
import re
import shutil
import socket
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import redis

import harness
import pki
import redis_harness

SERVER = os.environ.get("REDIS_SERVER", "redis-check-rdb")  # Debian's redis-server is a link to it


def fill(server: Any) -> None:
    """Writes every type in its small and large encodings."""
    server.mset({b"\0\xff\r\n": bytes(range(256)), "empty": "", "number": -5, "long": "ab" * 20_000})
    for size in 3, 600:
        words = [f"word {i}" if i % 2 else (-7) ** (i % 23) + i for i in range(size)]
        server.hset(f"hash{size}", mapping=dict(zip(words, reversed(words))))
        server.sadd(f"set{size}", *words)
        server.sadd(f"integers{size}", *range(size))
        server.zadd(f"zset{size}", {word: i / 7 for i, word in enumerate(words)} | {"last": float("inf")})
        server.rpush(f"list{size}", *words, "x" * 16_378)
    server.expire("hash3", 3600)


def contents(server: Any) -> dict[bytes, Any]:
    """Returns each key's value, and its TTL in units of ten minutes."""
    read = {b"string": server.get, b"hash": server.hgetall, b"set": server.smembers,
            b"zset": lambda key: server.zrange(key, 0, -1, withscores=True),
            b"list": lambda key: server.lrange(key, 0, -1)}
    return {key: (read[server.type(key)](key), round(server.ttl(key) / 600)) for key in server.keys()}


@unittest.skipUnless(shutil.which(SERVER), "redis-tools is not installed")
class Import(redis_harness.RedisTest):
    def client(self, port: int, database: int = 0) -> Any:
        client = redis.Redis("127.0.0.1", port, database)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def start(self, *flags: object, secured: bool = False) -> None:
        self.port = next(harness.PORTS)
        self.url = f"redis://127.0.0.1:{self.port}"
        process = subprocess.Popen(["redis-server", "--bind", "127.0.0.1", "--port", str(self.port), *map(str, flags)],
                                   executable=SERVER, cwd=self.root, stdout=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.one = self.lone_node(secured=secured)
        self.old, self.new = self.client(self.port), self.client(self.one.redis)
        self.wait_until(self.old.ping, tolerate=redis.ConnectionError)

    def copy(self, *words: object, **options: Any) -> Any:
        return self.run_kvcli("-n", self.one.address, "--timeout", "30s", "import-redis", *words, **options)

    def counts(self, *words: object, **options: Any) -> dict[str, int]:
        counts = json.loads(self.copy(*words, "-f", "json", **options).stdout)
        return {name: count for name, count in counts.items() if count}

    def test_a_copy_is_complete_and_repeatable(self) -> None:
        self.start()
        self.run_kvcli("-n", self.one.address, "bucket", "set", "redis0", "--ttl", "5h")
        fill(self.old)
        self.client(self.port, 15).mset({f"k{i}": i for i in range(500)})
        self.assertEqual(self.counts(self.url, "--match", "hash*"), {"written": 2})
        self.assertEqual(self.counts(self.url), {"written": 512, "unchanged": 2})
        self.assertEqual(contents(self.new), contents(self.old))
        self.assertEqual(len(self.client(self.one.redis, 15).keys()), 500)
        self.old.sadd("set3", "more")
        self.old.expire("hash3", 7200)
        self.assertRegex(self.copy(f"{self.url}/0").stderr, "2 keys kept .* --existing replace")
        self.assertEqual(self.counts(f"{self.url}/0", "--existing", "replace"), {"written": 2, "unchanged": 12})
        self.assertEqual(contents(self.new), contents(self.old))

    def test_every_key_left_behind_is_named(self) -> None:
        self.start("--databases", 20, "--rdbcompression", "no")
        self.old.mset({"good": 1, "large": bytes(2 << 20), "huge": bytes(17 << 20), "k" * 70_000: 1, "": 1})
        for i in range(25):
            self.old.xadd(f"stream{i}", {"a": 1})
        self.client(self.port, 17).set("far", 1)
        self.client(self.port, 1).pfadd("visitors", "a")
        said = self.copy(self.url, code=1).stderr
        self.assertRegex(said, 'HyperLogLogs .* found 1, first key "visitors" of database 1')
        self.assertEqual(len(re.findall(r'"stream\d+" of database 0: streams are not', said)), 25)
        for fault in '"large".*1 MiB', '"huge".*1 MiB', '"kkk', "database 17 is not copied", "29 keys failed":
            self.assertRegex(said, fault)
        self.copy(self.url, "--bucket", "redis0", code=2)
        self.copy(f"{self.url}/17", "--bucket", "redis0")
        self.assertCountEqual(self.new.keys(), [b"good", b"far"])
        self.assertIn("refuses SELECT", self.copy(f"{self.url}/20", code=1).stderr)

    def test_a_source_with_a_memory_limit_evicts_nothing(self) -> None:
        self.start("--maxmemory", "44mb", "--maxmemory-policy", "allkeys-lru")
        for i in range(40):
            self.old.set(f"page{i}", os.urandom(300_000))
            self.old.hset(f"hash{i}", "field", os.urandom(300_000))
        self.old.rpush("huge", *[os.urandom(100_000) for _ in range(40)])
        self.assertEqual(self.counts(self.url, code=1), {"written": 80, "failed": 1})
        self.assertEqual(self.old.dbsize(), 81)
        self.assertEqual(self.old.info("commandstats")["cmdstat_dump"]["calls"], 80)

    def test_a_value_beyond_the_free_memory_is_not_fetched(self) -> None:
        self.start("--maxmemory-policy", "allkeys-lru")
        self.old.mset({f"small{i}": os.urandom(1000) for i in range(500)} | {"large": os.urandom(900_000)})
        self.old.connection_pool.disconnect()  # frees its query buffer
        self.old.config_set("maxmemory", self.old.info("memory")["used_memory"] + 600_000)
        self.assertIn("would make the source evict", self.copy(self.url, code=1).stderr)
        self.assertEqual((self.old.dbsize(), self.new.dbsize()), (501, 500))

    def test_evictions_during_the_copy_fail_it(self) -> None:
        self.start("--maxmemory", "4mb", "--maxmemory-policy", "volatile-random")
        self.old.mset({f"kept{i}": i for i in range(3000)})
        with ThreadPoolExecutor() as pool:
            for flags, code in ([], 1), (["--allow-evictions"], 0):
                self.wait_until(lambda: self.old.set(os.urandom(8), bytes(200_000), ex=600)
                                and self.old.info("stats")["evicted_keys"], every=0.001)
                copying = pool.submit(self.copy, self.url, "--match", "kept*", *flags, code=code)
                while not copying.done():
                    self.old.set(os.urandom(8), bytes(200_000), ex=600)
                self.assertEqual("has evicted keys" in copying.result().stderr, not flags)

    def test_a_replica_that_has_lost_its_primary_needs_a_flag(self) -> None:
        self.start()
        self.old.set("old", 1)
        self.old.execute_command("REPLICAOF", "127.0.0.1", next(harness.PORTS))
        self.assertIn("lost its primary", self.copy(self.url, code=1).stderr)
        self.assertEqual(self.new.keys(), [])
        self.assertEqual(self.counts(self.url, "--allow-stale"), {"written": 1})

    def test_logins_and_forbidden_commands(self) -> None:
        self.start()
        self.old.mset({"a": 1, "b": 2})
        self.old.config_set("requirepass", "s3cret@/")
        login = {"REDIS_USERNAME": "ann", "REDIS_PASSWORD": "hers"}
        self.assertIn("needs a password", self.copy(self.url, code=1).stderr)
        self.assertIn("refuses the login", self.copy(self.url, env=login, code=1).stderr)
        for rules, fault in (("~* -dump", "refuses DUMP"), ("~* -scan", "refuses SCAN"), ("~a", '"b".*NOPERM'),
                             ("~* -info", "refuses INFO")):
            self.old.execute_command("ACL", "SETUSER", "ann", "reset", "on", ">hers", "+@all", *rules.split())
            self.assertRegex(self.copy(self.url, env=login, code=1).stderr, fault)
        self.assertEqual(self.counts(f"{self.url}/0", env=login), {"written": 1, "unchanged": 1})
        self.copy(self.url, env={"REDISCLI_AUTH": "s3cret@/"})
        for given in "default:s3cret%40%2F", ":s3cret@/", "s3cret%40%2f":
            self.copy(self.url.replace("//", f"//{given}@"))
        for wrong in "s3cret", "redis://127.0.0.1:s3cret", f"{self.url}/s3cret", f"{self.url}?password=s3cret":
            self.assertNotIn("s3cret", self.copy(wrong, code=2).stderr)

    def test_tls_into_a_secured_cluster(self) -> None:
        ca, port = pki.Certificate(self.root, "ca"), next(harness.PORTS)
        own = pki.Certificate(self.root, "own", ca, "subjectAltName=IP:127.0.0.1")
        self.start("--tls-port", port, "--tls-cert-file", own.file, "--tls-key-file", own.key,
                   "--tls-ca-cert-file", ca.file, secured=True)
        fill(self.old)
        url, trust = f"rediss://127.0.0.1:{port}", ("--cacert", ca.file, "--cert", own.file, "--key", own.key)
        mover = "--login", self.add_user(self.one, "mover", "--role", "backup", "--write", "redis0").path
        self.assertRegex(self.copy(url, *mover, code=1).stderr, "is refused.*--cacert")
        self.assertIn("client certificate", self.copy(url, *mover, *trust[:2], code=1).stderr)
        self.assertIn("not valid for", self.copy(f"rediss://localhost:{port}", *mover, *trust, code=1).stderr)
        self.assertIn("use rediss://", self.copy(f"redis://127.0.0.1:{port}", *mover, code=1).stderr)
        self.assertEqual(self.counts(url, *mover, *trust), {"written": 14})
        self.wait_until(lambda: re.search("(?m)^(?=.*mover).*import.*redis0", self.one.log_text()))
        writer = self.add_user(self.one, "writer", "--write", "redis0")
        self.assertEqual(self.copy(self.url, "--login", writer.path, code=7).stderr.count("DENIED"), 1)

    def test_a_cluster_node_needs_a_flag(self) -> None:
        self.start("--cluster-enabled", "yes", "--cluster-port", next(harness.PORTS))
        self.old.execute_command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        self.wait_until(lambda: self.old.set("a", 1), tolerate=redis.ResponseError)
        self.assertIn("Redis Cluster", self.copy(self.url, code=2).stderr)
        self.assertEqual(self.counts(self.url, "--cluster-node"), {"written": 1})

    def test_a_source_that_breaks_off_is_an_error(self) -> None:
        self.one, port = self.lone_node(), next(harness.PORTS)
        page = b"+PONG\r\n+\r\n*2\r\n+0\r\n*2\r\n+gone\r\n+cut\r\n:0\r\n:9\r\n$-1\r\n:-2\r\n"
        with socket.create_server(("127.0.0.1", port)) as server, ThreadPoolExecutor() as pool:
            server.settimeout(harness.PATIENCE)
            for replies, fault in ((b"HTTP/1.1 400\r\n", "not that of a Redis"),
                                   (page + b"$9\r\nab", "(?s)closed the connection.*incomplete.*1 key expired")):
                done = pool.submit(self.copy, f"redis://127.0.0.1:{port}", code=1)
                with server.accept()[0] as connection:
                    connection.sendall(replies)
                    connection.shutdown(socket.SHUT_WR)
                    self.assertRegex(done.result().stderr, fault)

    def test_migrate_moves_keys_and_redis_restores_their_dumps(self) -> None:
        self.start()
        fill(self.old)
        before, new = contents(self.old), self.client(self.one.redis, 2)
        move = "127.0.0.1", self.one.redis, list(before), 2, 60_000
        self.old.migrate(*move, copy=True)
        self.assertRaisesRegex(redis.ResponseError, "BUSYKEY", self.old.migrate, *move)
        self.old.migrate(*move, replace=True)
        self.assertEqual((contents(self.old), contents(new)), ({}, before))
        for key in before:
            self.old.restore(key, max(new.pttl(key), 0), new.dump(key))
        self.assertEqual(contents(self.old), before)


if __name__ == "__main__":
    harness.main()

"""Real Redis clients at the Redis port of real nodes."""

import collections
import contextlib
import itertools
import os
import socket
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import harness
from redis_harness import RedisTest, encode, needs_redis_tools

try:
    import limits
    import redis
except ImportError:
    print("skipped: python3-redis or python3-limits is not installed")
    sys.exit(77)

NODE_MODULES = Path("/usr/share/nodejs")


def redis_cli(node, *words, given=""):
    return subprocess.run(["redis-cli", "-h", "127.0.0.1", "-p", str(node.redis), *words], input=given, text=True,
                          capture_output=True, check=True, timeout=harness.PATIENCE).stdout.strip()


def redis_py(node, **options):
    return redis.Redis("127.0.0.1", node.redis, socket_timeout=harness.PATIENCE, **options)


class OneNode(RedisTest):
    @needs_redis_tools
    def test_redis_cli(self):
        node = self.lone_node()
        self.assertIn("errors: 0, replies: 2", redis_cli(node, "--pipe", given="SET a 1\r\nINCR a\r\n"))
        self.assertEqual(redis_cli(node, "-3", "get", "a"), "2")
        self.assertEqual(redis_cli(node, "--scan"), "a")
        self.assertIn("out of scope", redis_cli(node, "blpop", "list", "0"))

    @unittest.skipUnless((NODE_MODULES / "redis").exists(), "node-redis is not installed")
    def test_node_redis(self):
        subprocess.run(["node", Path(__file__).with_name("redis_client.js"), str(self.lone_node().redis)], check=True,
                       env={**os.environ, "NODE_PATH": str(NODE_MODULES)}, timeout=harness.PATIENCE)

    def test_redis_py_understands_the_connection_commands(self):
        client = redis_py(self.lone_node(), client_name="app", db=3)
        self.assertEqual(client.client_getname(), "app")
        self.assertEqual(client.info()["loading"], 0)
        self.assertEqual(client.config_get("*-policy"), {"maxmemory-policy": "noeviction"})
        self.assertEqual(client.command()["mset"]["step_count"], 2)
        self.assertAlmostEqual(client.time()[0], time.time(), delta=harness.PATIENCE)
        with self.assertRaisesRegex(redis.ResponseError, 'redis.multi_key = "per_key"'):
            client.pipeline().set("a", 1).set("b", 2).execute()

    def test_a_database_is_the_atomic_keys_of_a_bucket(self):
        node = self.lone_node()
        client = redis_py(node, db=3)
        with node.connect() as native:
            native.call("bucket.set", "redis3", {"ttl_ms": 3_600_000})
            native.put("plain", "stays", bucket="redis3")
            native.call("atomic.put", "elsewhere", "stays")
            client.set("n", 41)
            self.assertEqual(native.call("atomic.add", "n", 1, {"bucket": "redis3"})[b"value"], 42)
            self.assertAlmostEqual(client.ttl("n"), 3600, delta=harness.PATIENCE)
            self.assertEqual((client.persist("n"), client.append("n", 0), client.ttl("n")), (True, 3, -1))
            self.assertEqual((client.keys(), client.flushall(), client.dbsize()), ([b"n"], True, 0))
            self.assertEqual(native.value("plain", bucket="redis3"), b"stays")
            self.assertTrue(native.call("atomic.get", "elsewhere")[b"found"])

    def test_a_client_may_send_everything_and_close_its_side_before_it_reads(self):
        client, value = self.connect(self.lone_node().redis), b"v" * 100_000
        client.socket.sendall((encode("ECHO", value) + encode("INCR", "n")) * 300)
        client.socket.shutdown(socket.SHUT_WR)
        for number in range(1, 301):
            self.assertEqual((client.read(), client.read()), (b"$ " + value, b":%d" % number))
        self.assertRaises(ConnectionError, client.read)

    def test_a_pipeline_runs_after_its_client_has_gone(self):
        node = self.lone_node()
        client = self.connect(node.redis)
        client.socket.sendall(b"".join(encode("SET", number, "v") for number in range(300)))
        client.close()
        self.wait_until(lambda: redis_py(node).dbsize() == 300)

    def test_a_script_cannot_stall_the_node(self):
        client = redis_py(self.lone_node())
        for loop in "while true do end", "local s = ('a'):rep(1e6) while true do local x = s < s end":
            self.assertRaises(redis.ResponseError, client.eval, "redis.call('set', KEYS[1], 1) " + loop, 1, "k")
        self.assertIsNone(client.get("k"))

    def test_info_has_what_dashboards_read(self):
        client = redis_py(self.lone_node(), db=2)
        client.mset({"a": 1, "b": 2})
        client.expire("a", 3600)
        client.mget("a", "b", "c")
        self.wait_until(lambda: client.info("memory")["used_memory"] > 1 << 20)
        info = client.info()
        self.assertEqual((info["db2"]["keys"], info["db2"]["expires"]), (2, 1))
        self.assertEqual((info["keyspace_hits"], info["keyspace_misses"], info["connected_clients"]), (2, 1, 1))
        self.assertGreater(info["total_net_input_bytes"], 100)

    @needs_redis_tools
    def test_users_log_in_over_tls_until_they_are_removed(self):
        node = self.lone_node(secured=True)
        login = self.add_user(node, "app", "--write", "redis0")
        client = redis_py(node, ssl=True, ssl_ca_certs=login.ca_file, ssl_check_hostname=True, username="app",
                          password=login.token)
        self.assertEqual(client.incr("n"), 1)
        self.assertRaisesRegex(redis.exceptions.NoPermissionError, "redis1", client.flushall)
        tls = "--tls", "--cacert", login.ca_file
        self.assertEqual(redis_cli(node, *tls, "--pass", login.token, "get", "n"), "1")
        self.assertRegex(redis_cli(node, *tls, "get", "n"), "^NOAUTH .* AUTH")
        self.assertRegex(redis_cli(node, "get", "n"), "^NOAUTH .* rediss://")
        self.kvcli(node, "user", "remove", "app")
        node.wait_for("logged_out")
        self.assertRaises(redis.RedisError, client.get, "n")

    def test_an_open_node_listens_only_on_loopback(self):
        node = self.node("exposed", listen__redis=f"0.0.0.0:{next(harness.PORTS)}")
        node.launch()
        self.assertFalse(node.says("listens for clients"))
        self.assertRegex(node.log_text(), "listen.redis.*listen.insecure")


class ThreeNodes(RedisTest):
    def setUp(self):
        super().setUp()
        self.clients = [redis_py(node) for node in self.cluster(secured=False, cluster__partitions=16)]

    def together(self, count, work):
        with ThreadPoolExecutor(6) as pool:
            return list(pool.map(lambda n: work(self.clients[n % len(self.clients)]), range(count)))

    def test_races_through_different_nodes(self):
        def add(pipeline):
            before = int(pipeline.get("watched") or 0)
            pipeline.multi()
            pipeline.set("watched", before + 1)

        self.assertEqual(self.together(12, lambda client: client.set("lock", 1, nx=True, px=600_000)).count(True), 1)
        counts = self.together(12, lambda client: client.pipeline().incr("hits").expire("hits", 600).execute()[0])
        self.assertEqual(sorted(counts), list(range(1, 13)))
        self.together(12, lambda client: client.transaction(add, "watched"))
        self.assertEqual(self.clients[0].get("watched"), b"12")
        self.clients[0].pexpire("lock", 50)
        self.wait_until(lambda: self.clients[1].set("lock", 2, nx=True))

    def test_any_node_resumes_a_scan(self):
        keys = [b"%03d" % n for n in range(200)]
        self.clients[0].mset(dict.fromkeys(keys, 1))
        found, cursor = [], 0
        for turn in range(40):
            cursor, page = self.clients[turn % 3].scan(cursor, count=5)
            found += page
        self.assertEqual((cursor, sorted(found)), (0, keys))

    def test_counters_stay_exact_without_errors_when_another_node_is_killed(self):
        keys, rounds = [f"n{n}" for n in range(12)], 50
        connections = [self.connect(self.nodes[n % 2].redis) for n in range(len(keys))]
        for key, connection in zip(keys, connections):
            connection.socket.sendall((encode("INCR", key) + encode("ECHO", "")) * rounds)
        for number in range(1, rounds + 1):
            self.assertEqual({connection.read() for connection in connections}, {b":%d" % number})
            self.assertEqual({connection.read() for connection in connections}, {b"$ "})  # keeps the rounds apart
            if number == 3:
                self.nodes[2].kill()

    def under_kills(self, work):
        """Calls work(client) from six threads while each node is killed and started again. Errors are expected."""
        done, successes = threading.Event(), []

        def run(client):
            while not done.wait(0.002):
                with contextlib.suppress(redis.RedisError):
                    successes.append(work(client))

        def await_progress():
            wanted = len(successes) + 100
            self.wait_until(lambda: len(successes) >= wanted or any(thread.done() for thread in threads))

        with ThreadPoolExecutor(6) as pool:
            threads = [pool.submit(run, client) for client in self.clients * 2]
            try:
                for node in self.nodes:
                    await_progress()
                    node.kill()
                    await_progress()
                    node.start()
            finally:
                done.set()
        for thread in threads:
            thread.result()

    def test_under_kills_a_limiter_admits_no_more_and_a_lock_has_one_holder(self):
        stores = {client: limits.storage.RedisStorage("redis://", connection_pool=client.connection_pool)
                  for client in self.clients}
        limiters = {client: limits.strategies.MovingWindowRateLimiter(store) for client, store in stores.items()}
        attempts, admitted, holds = itertools.count(), [], []

        def work(client):
            number = next(attempts)
            if limiters[client].hit(limits.parse("5/hour"), str(number // 20)):
                admitted.append(number // 20)
            lock = client.lock(f"lock{number // 40}", timeout=600)  # a lost release blocks only this name
            if lock.acquire(blocking=False):
                began = time.monotonic()
                lock.reacquire()
                holds.append((lock.name, began, time.monotonic()))
                lock.release()

        self.under_kills(work)
        self.assertEqual(max(collections.Counter(admitted).values()), 5)
        self.assertGreater(len(holds), 10)
        for (name, _, ended), (next_name, began, _) in itertools.pairwise(sorted(holds)):
            self.assertTrue(name != next_name or ended < began)

    def test_only_a_node_with_a_majority_answers_ping(self):
        client = self.connect(self.nodes[0].redis)
        for node in self.nodes[1:]:
            node.kill()
        self.wait_until(lambda: client("PING").startswith(b"-UNAVAILABLE"))
        self.nodes[1].start()
        self.wait_until(lambda: client("PING") == b"+PONG")

    def test_a_stopping_node_finishes_a_pipeline_and_closes(self):
        client = self.connect(self.nodes[0].redis)
        client.socket.sendall(b"".join(encode("INCR", number) for number in range(40)))
        self.assertEqual(client.read(), b":1")
        self.assertEqual(self.nodes[0].stop(), 0)
        self.assertEqual(client.stream.read(), b":1\r\n" * 39)

    def test_a_stopping_node_answers_commands_that_cannot_finish(self):
        client = self.connect(self.nodes[0].redis)
        for node in self.nodes[1:]:
            node.freeze()
        client.socket.sendall(b"PING\nINCR n\nINCR n\n")
        self.assertEqual(client.read(), b"+PONG")
        self.assertEqual(self.nodes[0].stop(), 0)
        for _ in range(2):
            self.assertRegex(client.read(), b"^-(IN_DOUBT|NOT_READY|UNAVAILABLE|TIMED_OUT) ")


if __name__ == "__main__":
    harness.main()

"""Requests within the stated limits whose answers would be gigabytes, against a node that has 512 MiB."""

import concurrent.futures
import contextlib
import http.client
import os
import pathlib
import re
import unittest

import harness
import redis_harness


class BoundedMemory(harness.SystemTest):
    def ask(self, verb: str, path: str, body: bytes | None = None) -> int:
        connection = http.client.HTTPConnection(self.address, timeout=600)
        try:
            connection.request(verb, path, body)
            response = connection.getresponse()
            while response.read(1 << 20):
                pass
            return response.status
        finally:
            connection.close()

    def test_batches_and_many_readers_of_the_largest_value(self) -> None:
        self.address = f"127.0.0.1:{next(harness.PORTS)}"
        node = self.lone_node(listen__http=self.address, storage__cache="64MiB")
        process = pathlib.Path(f"/proc/{node.process.pid}")
        if re.search(rb"__[at]san_init", (process / "exe").read_bytes()):
            raise unittest.SkipTest("a sanitizer multiplies the memory")
        self.assertEqual(self.ask("PUT", "/v1/kv/k?timeout=60s", b"\xff" * (8 << 20)), 200)

        def check_peak() -> None:
            self.assertLess(node.peak_bytes(), 512 << 20)

        def mget(_: int) -> int:
            with node.connect() as client:
                client.socket.settimeout(600)
                return len(client.call("kv.mget", ["k"] * 1000, {"timeout_ms": 60_000}))

        with concurrent.futures.ThreadPoolExecutor(80) as pool:
            self.assertEqual(set(pool.map(mget, range(4))), {1000})
            check_peak()
            self.assertLess(node.resident_bytes(), 256 << 20)  # by default, jemalloc would keep over 300 MiB
            statuses = set(pool.map(lambda _: self.ask("GET", "/v1/kv/k?timeout=60s"), range(80)))
            self.assertEqual(statuses - {503}, {200})
            check_peak()

    def test_readers_do_not_exhaust_a_limit_of_256_mib(self) -> None:
        self.address, redis_port = f"127.0.0.1:{next(harness.PORTS)}", next(harness.PORTS)
        node = self.node("small", listen__http=self.address, listen__redis=f"127.0.0.1:{redis_port}")
        if re.search(rb"__[at]san_init", pathlib.Path(node.program).read_bytes()):
            raise unittest.SkipTest("a sanitizer multiplies the memory")
        node.wrapper = ["prlimit", f"--data={256 << 20}"]
        node.start("ready:")

        def call(*words: object) -> object:
            with contextlib.closing(redis_harness.RespClient(redis_port)) as client:
                return client(*words)

        value = os.urandom(1_000_000)
        self.assertEqual(self.ask("PUT", "/v1/kv/k?timeout=60s", os.urandom(8 << 20)), 200)
        for key in range(20):
            self.assertEqual(call("SET", key, value), b"+OK")
        with concurrent.futures.ThreadPoolExecutor(30) as pool:
            statuses = set(pool.map(lambda _: self.ask("GET", "/v1/kv/k?timeout=60s"), range(30)))
            self.assertEqual(statuses - {503}, {200})
            for reply in pool.map(lambda _: call("MGET", *range(20)), range(16)):
                self.assertTrue(reply == [b"$ " + value] * 20 or reply.startswith(b"-OVERLOADED"))


if __name__ == "__main__":
    harness.main()

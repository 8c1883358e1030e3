"""Requests within the stated limits whose answers would be gigabytes, against a node that has 512 MiB."""

import concurrent.futures
import http.client
import pathlib
import re
import unittest

import harness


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
            self.assertLess(int((process / "status").read_text().split("VmHWM:")[1].split()[0]), 512 << 10)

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


if __name__ == "__main__":
    harness.main()

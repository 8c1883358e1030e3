"""Listings and bucket sizes stay right when a directory goes back and forth between two releases."""

import two_releases
from two_releases import RELEASED, TODAY


class Listing(two_releases.TwoReleases):
    def alternate(self, engine: str) -> None:
        node = self.node("n", release=RELEASED, cluster__init="true", storage__engine=engine).start("ready:")
        expected = {}
        for turn, release in enumerate([TODAY, RELEASED, TODAY]):
            with node.connect() as client:
                for size in (10, 100_000):
                    key = f"{turn} {size}".encode()
                    expected[key] = [b"v" * size]
                    client.call("kv.put", key, b"v" * size, {"bucket": "b"})
            node.go_on_with(release)
            with node.connect() as client:
                items = client.call("kv.scan", {"bucket": "b"})[b"items"]
                self.assertEqual({item[b"key"]: item[b"values"] for item in items}, expected)
                names = client.call("kv.scan", {"bucket": "b", "keys_only": True})[b"items"]
                self.assertCountEqual([item[b"key"] for item in names], expected)
                if release is TODAY:
                    buckets = client.call("bucket.list")[b"buckets"]
                    self.assertEqual([bucket[b"keys"] for bucket in buckets], [len(expected)])

    def test_log(self) -> None:
        self.alternate("log")

    def test_sqlite(self) -> None:
        self.alternate("sqlite")


if __name__ == "__main__":
    two_releases.main()

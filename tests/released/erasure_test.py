"""What a release has deleted is erased after the upgrade, also if the node went back to that release in between."""

import two_releases
from two_releases import RELEASED, TODAY

SECRET = b"<gone>"


class Erasure(two_releases.TwoReleases):
    def alternate(self, engine: str) -> None:
        node = self.node("n", release=RELEASED, cluster__init="true", storage__engine=engine).start("ready:")
        for turn, release in enumerate([TODAY, RELEASED, TODAY]):
            with node.connect() as client:
                for i in range(300):
                    client.call("kv.put", f"{turn} {i}", (SECRET + bytes([i % 256])) * 7 * (1 + i % 70),
                                {"bucket": "b", "replace": True})
                for i in range(300):
                    client.call("kv.put", f"{turn} {i}", b"kept", {"bucket": "b", "replace": True})
            node.go_on_with(release)

        def holders() -> list[str]:
            return [path.name for path in node.data.rglob("*") if path.is_file() and SECRET in path.read_bytes()]

        self.assertIn("upgrade finish", str(self.run_kvcli(TODAY, node, "reclaim", "--erase", code=1)))
        self.kvcli(TODAY, node, "cluster", "upgrade", "finish", "--yes")
        self.kvcli(TODAY, node, "reclaim", "--erase")
        self.assertEqual(holders(), [])
        items = node.call("kv.scan", {"bucket": "b", "limit": 1000})[b"items"]
        self.assertEqual([item[b"values"] for item in items], [[b"kept"]] * 900)

    def test_log(self) -> None:
        self.alternate("log")

    def test_sqlite(self) -> None:
        self.alternate("sqlite")


if __name__ == "__main__":
    two_releases.main()

"""Today's nodes open the directories that those of the release left behind, and go on where these stopped."""

import json
import tarfile

import data_nodes
import two_releases
from data_nodes import AWAY, NAMES, NEWCOMER, DataNode, told
from lab.cluster import are_settled

MANIFEST = json.loads(data_nodes.MANIFEST.read_text())


class Data(two_releases.TwoReleases):
    def setUp(self):
        super().setUp()
        self.enterContext(data_nodes.addresses())
        with tarfile.open(data_nodes.DIRECTORIES) as archive:
            archive.extractall(self.root)
        by_name = {name: DataNode(self.root, name, two_releases.TODAY, **two_releases.harness.UNHURRIED)
                   for name in NAMES}
        self.nodes = list(by_name.values())
        self.away, self.newcomer = by_name[AWAY], by_name[NEWCOMER]
        self.present = [node for node in self.nodes if node not in (self.away, self.newcomer)]

    def read(self, node, bucket, **options):
        """What is there of all keys that the manifest has in a bucket. A replica that is learning of a new ring says
        that it is not ready, and is asked again."""
        rows = {}

        def all_answered():
            asked = [key for key in MANIFEST["rows"][bucket] if key not in rows]
            with node.connect() as client:
                for key, (error, reading) in zip(asked, client.call("kv.mget", asked, {"bucket": bucket, **options})):
                    if error is None:
                        rows[key] = sorted(told(value) for value in reading[b"values"])
            return len(rows) == len(MANIFEST["rows"][bucket])

        self.wait_until(all_answered)
        return rows

    def check_rows(self, nodes, **options):
        for node in nodes:
            for bucket, expected in MANIFEST["rows"].items():
                rows = self.read(node, bucket, **options)
                wrong = [f"{key} is {rows[key]}, not {expected[key]}" for key in expected if rows[key] != expected[key]]
                self.assertEqual(wrong[:5], [], f"and more: {len(wrong)} in all, read through {node.name}")

    def status(self):
        with self.present[-1].connect() as client:
            return client.call("cluster.status")

    def start(self, nodes):
        for node in nodes:
            node.start()
        for node in nodes:
            node.wait_for("ready:")

    def test_everything_is_there_and_goes_on(self):
        # The node that was killed starts last: the others admit it by a new ring, and until then have the stored one.
        killed, *stopped = self.present
        self.start(stopped)
        status = self.status()
        self.assertEqual((status[b"epoch"], status[b"change"][b"stage"].decode()),
                         (MANIFEST["epoch"], MANIFEST["stage"]))
        self.start([killed])

        # What was written while one was away is with the others, or kept by them until it is back.
        self.wait_until(lambda: data_nodes.hints_owed(self.present, AWAY) == sum(MANIFEST["hints"].values()))
        self.start([self.away])
        self.wait_until(lambda: data_nodes.hints_owed(self.present, AWAY) == 0)
        self.check_rows([*self.present, self.away])
        self.check_rows([*self.present, self.away], r="all")

        self.start([self.newcomer])
        self.wait_until(lambda: are_settled(self.nodes))
        self.assertGreater(self.status()[b"epoch"], MANIFEST["epoch"])
        self.check_rows(self.nodes, r="all")

    def test_the_directories_have_what_the_test_is_about(self):
        self.assertGreater(MANIFEST["hints_with_payload"], 0)
        self.assertGreater(sum(MANIFEST["hints"].values()), MANIFEST["hints_with_payload"])
        self.assertIn([], MANIFEST["rows"][""].values())
        self.assertTrue(any(len(values) > 1 for values in MANIFEST["rows"][""].values()))


if __name__ == "__main__":
    two_releases.harness.main()

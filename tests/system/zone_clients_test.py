"""Every client, given a node of one zone and the name of another, reads only from the named zone."""

import asyncio
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

import harness
from lab.cluster import Cluster

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "src/python"))
import starling  # noqa: E402

KEYS = [f"key-{number}" for number in range(8)]


class ZonedCluster(Cluster):
    def node(self, **settings):
        node = super().node(**settings)
        node.settings["node.zone"] = node.name.replace("node", "z")
        return node


class ZoneClients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="starling-zones.")))
        cls.cluster = cls.enterClassContext(contextlib.closing(ZonedCluster(directory, 0, cluster__partitions=16)))
        cls.seed = cls.cluster.addresses().split(",")[0]

    def coordinated_reads(self):
        counts = []
        for node in self.cluster.members:
            with node.connect() as client:
                counts.append(client.call("node.stats").get(b"peer_sent.read_request.messages", 0))
        return counts

    def assert_only_z3_coordinates(self, read):
        """Tries repeatedly, because on a busy machine a new client stops waiting for its connection."""
        def only_z3_coordinates():
            before = self.coordinated_reads()
            read()
            after = self.coordinated_reads()
            attempts.append(f"from {before} to {after}")
            return after[:2] == before[:2] and after[2] > before[2]

        attempts = []
        harness.wait_until(only_z3_coordinates, lambda: f"only z3 coordinates; read requests went {attempts[-1]}",
                           every=1, patience=20)

    def tool(self, name, line, **variables):
        return subprocess.run([os.environ[name], *line.split()], capture_output=True, text=True, check=False,
                              env=os.environ | {"STARLING_NODE": self.seed} | variables)

    def test_python(self):
        with starling.Client(self.seed, zone="z3") as client:
            self.assert_only_z3_coordinates(lambda: client.mget(KEYS))

    def test_asyncio(self):
        async def read():
            async with starling.AsyncClient(self.seed, zone="z3") as client:
                await client.mget(KEYS)

        self.assert_only_z3_coordinates(lambda: asyncio.run(read()))

    def test_kvcli(self):
        self.assert_only_z3_coordinates(lambda: self.tool("KVCLI", "get k", STARLING_ZONE="z3"))
        self.assert_only_z3_coordinates(lambda: self.tool("KVCLI", "--zone z3 get k", STARLING_ZONE="z2"))
        self.assertIn("name one of z1, z2, z3", self.tool("KVCLI", "--zone z4 get k").stderr)

    def test_kvbench(self):
        line = "--workload get --keys 50 --operations 200 --connections 4 --closed --zone"
        self.assert_only_z3_coordinates(lambda: self.tool("KVBENCH", f"{line} z3"))
        self.assertIn("name one of z1, z2, z3", self.tool("KVBENCH", f"{line} z4").stderr)


if __name__ == "__main__":
    unittest.main()

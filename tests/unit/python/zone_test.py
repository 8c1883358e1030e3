"""The choice of a node by a client that names its zone."""

import os
import unittest
from unittest import mock

from fake_cluster import FakeCluster, error

RESULT = {"values": [], "context": b"seen", "siblings": 1, "items": [], "cursor": b""}


def cluster_for(zone, script=lambda *_: RESULT, members=("a:1", "b:1", "c:1")):
    return FakeCluster(script, members=members, zone=zone)


def asked(cluster, steps):
    cluster.requests.clear()
    cluster.run(steps)
    return [address for address, _, _ in cluster.requests]


def put(cluster):
    return asked(cluster, cluster.ops.put("k", "v", None))


def scan(cluster):
    return asked(cluster, cluster.ops.page("kv.scan"))


class Zones(unittest.TestCase):
    def test_even_the_first_call_goes_to_the_zone(self):
        for call in (put, scan):
            cluster = cluster_for("c")
            self.assertEqual([call(cluster) for _ in range(3)], [["c:1"]] * 3)

    def test_the_variable_is_the_default(self):
        with mock.patch.dict(os.environ, STARLING_ZONE="b"):
            self.assertEqual([put(cluster_for(zone)) for zone in (None, "c", "")], [["b:1"], ["c:1"], ["a:1"]])

    def test_calls_fail_over_and_return(self):
        for state in ("dead", "frozen"):
            cluster = cluster_for("c")
            getattr(cluster, state).add("c:1")
            began = cluster.now
            self.assertEqual([put(cluster), scan(cluster), put(cluster)], [["a:1"]] * 3)
            self.assertLess(cluster.now - began, 0.2)
            getattr(cluster, state).clear()
            for _ in range(150):
                cluster.tick()
                put(cluster)
            self.assertEqual(put(cluster), ["c:1"])

    def test_a_scan_leaves_a_zone_without_quorum_after_one_attempt(self):
        cluster = cluster_for("c", lambda address, *_: error("UNAVAILABLE") if address[0] == "c" else RESULT,
                              members=("a:1", "c:1", "c:2", "c:3"))
        self.assertEqual([address[0] for address in scan(cluster)], ["c", "a"])

    def test_slow_writes_between_distant_zones_drive_no_call_away(self):
        def slowly(*_):
            cluster.now += 0.2
            return RESULT

        cluster = cluster_for("c", slowly)
        self.assertEqual([put(cluster) for _ in range(3)], [["c:1"]] * 3)

    def test_a_slow_disk_outranks_nearness(self):
        cluster = cluster_for("c")
        cluster.slow_disks.add("c:1")
        self.assertEqual(put(cluster), ["a:1"])

    def test_atomic_keys_and_the_writes_of_updates_go_to_the_first_replica(self):
        cluster = cluster_for("c")
        self.assertEqual(asked(cluster, cluster.ops.update("k", lambda _: "v", max)), ["c:1", "a:1"])
        atomic = cluster.ops.request("atomic.get", b"k")
        self.assertEqual(asked(cluster, atomic), ["a:1"])

    def test_an_unknown_zone_is_reported_once(self):
        cluster = cluster_for("d")
        with self.assertLogs("starling") as logs:
            for _ in range(3):
                self.assertEqual(put(cluster), ["a:1"])
                cluster.now += 60
        self.assertEqual(logs.output, ["WARNING:starling:no node is in the zone 'd', so no node is preferred: "
                                       "name one of a, b, c"])


if __name__ == "__main__":
    unittest.main()

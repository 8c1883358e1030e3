"""Retries, routing and options follow from the method table."""

import contextlib
import unittest
from unittest import mock

from fake_cluster import LOST, FakeCluster, error
import starling
from starling import _atomic
from starling._table import FEATURES, METHODS, Method


def loses_one_answer():
    replies = ["done", LOST]
    return FakeCluster(lambda *_: replies.pop())


class Table(unittest.TestCase):
    def test_call_retries_only_reads(self):
        for name in "backup.read", "uploads.list", "atomic.scan_all":
            cluster = loses_one_answer()
            self.assertEqual(cluster.run(cluster.ops.call(name, ())), "done")
        for name in "kv.put", "repair.now", "user.add", "unknown":
            cluster = loses_one_answer()
            self.assertRaises(starling.InDoubt, cluster.run, cluster.ops.call(name, ()))

    def test_a_new_method_is_routed_by_its_row_and_gets_only_its_defaults(self):
        for target, address in ("replica", "b:1"), ("proposer", "b:1"), ("cluster", "a:1"):
            cluster = FakeCluster(lambda *_: True, members=("b:1", "a:1"))
            with mock.patch.dict(METHODS, new=Method("reads", target, r="level")):
                for _ in range(3):  # the first requests fetch the ring and connect
                    cluster.run(cluster.ops.with_options(r=1, w=2).request("new", b"k"))
            self.assertEqual(cluster.requests[-1], (address, "new", [b"k", {"r": 1}]))

    def test_a_member_answers_for_the_cluster_if_the_seed_cannot(self):
        cluster = FakeCluster(lambda address, *_: error("NOT_READY") if address == "a:1" else {"buckets": []},
                              members=("b:1",))
        self.assertEqual(cluster.run(cluster.ops.buckets()), {})

    def test_scans_leave_a_node_that_has_failed_one(self):
        for fault in "UNSUPPORTED", "UNAVAILABLE":
            replies = {}
            cluster = FakeCluster(lambda address, *_: replies.get(address, {"items": [], "cursor": b""}),
                                  members=("b:1", "a:1"))

            def scan():
                cluster.requests.clear()
                with contextlib.suppress(starling.Refused):
                    cluster.run(cluster.ops.page("kv.scan"))
                return [address for address, _, _ in cluster.requests]

            for _ in range(3):  # connects to both nodes
                cluster.run(cluster.ops.request("kv.get", b"k"))
            [first] = scan()
            [other] = set(cluster.members) - {first}
            replies[first] = error(fault)
            self.assertEqual(scan()[0], first)
            self.assertEqual([scan(), scan()], [[other]] * 2)

    def test_a_new_option_is_checked_and_needs_its_feature(self):
        self.enterContext(mock.patch.dict(METHODS["atomic.put"].options, new="flag"))
        self.enterContext(mock.patch.dict(FEATURES, new="later"))
        cluster = FakeCluster(lambda *_: {"applied": True})
        self.assertRaises(TypeError, cluster.run, _atomic.put(cluster.ops, "k", "v", new="yes"))
        self.assertRaisesRegex(starling.Refused, "upgrade", cluster.run, _atomic.put(cluster.ops, "k", "v", new=True))
        cluster.run(_atomic.put(cluster.ops, "k", "v", new=False))
        [(_, _, params)] = cluster.requests
        self.assertNotIn("new", params[-1])


if __name__ == "__main__":
    unittest.main()

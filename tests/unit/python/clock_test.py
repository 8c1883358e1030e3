"""The client dates its requests with the notification `clock`."""

import unittest

from fake_cluster import LOST, FakeCluster


class Clock(unittest.TestCase):
    def setUp(self):
        self.replies = []
        self.cluster = FakeCluster(lambda *_: self.replies.pop() if self.replies else {"siblings": 1})
        self.cluster.features = ["clock"]

    def put_at(self, *milliseconds):
        began = self.cluster.now
        for time in milliseconds:
            self.cluster.now = began + time / 1000
            self.cluster.run(self.cluster.ops.put("k", "v", None))

    def test_it_precedes_a_request_at_most_every_100_ms(self):
        self.put_at(0, 50, 99, 101, 200, 5000)
        self.assertEqual(self.cluster.notifications, [(0, "clock", [0]), (3, "clock", [101]), (5, "clock", [5000])])

    def test_a_node_without_the_feature_gets_none(self):
        self.cluster.features = []
        self.put_at(0, 500)
        self.assertEqual((len(self.cluster.requests), self.cluster.notifications), (2, []))

    def test_a_new_connection_gets_one_at_once_and_counts_from_zero(self):
        self.replies, began = [LOST], self.cluster.now
        self.put_at(0)
        self.assertLess(self.cluster.now - began, 0.1)
        self.assertEqual(self.cluster.notifications, [(0, "clock", [0]), (1, "clock", [0])])


if __name__ == "__main__":
    unittest.main()

"""The Python client does not add to an overload."""

import unittest

from fake_cluster import FakeCluster, error

import starling

WRITTEN = {"siblings": 1}


def overloaded(wait_ms):
    return error("OVERLOADED", retry_after_ms=wait_ms)


class Overload(unittest.TestCase):
    def test_retry_waits_as_long_as_the_node_asks(self):
        times = []

        def script(*_):
            times.append(cluster.now)
            return overloaded(700) if len(times) == 1 else WRITTEN

        cluster = FakeCluster(script)
        cluster.run(cluster.ops.put("k", "v", None))
        self.assertGreaterEqual(times[1] - times[0], 0.7)

    def test_wait_beyond_the_timeout_ends_the_call_at_once(self):
        cluster = FakeCluster(lambda *_: overloaded(9000))
        with self.assertRaises(starling.Refused) as raised:
            cluster.run(cluster.ops.put("k", "v", None))
        self.assertEqual((raised.exception.retry_after, len(cluster.requests)), (9, 1))

    def test_retries_that_fail_are_bounded(self):
        cluster = FakeCluster(lambda *_: overloaded(20))
        with self.assertRaises(starling.BatchFailed) as raised:
            cluster.run(cluster.ops.mput({f"k{number}": "v" for number in range(200)}, None))
        self.assertEqual({(type(one), one.name) for one in raised.exception.failed.values()},
                         {(starling.Refused, "OVERLOADED")})
        self.assertLessEqual(len(cluster.requests), 200 + 100 + 5 * 10)

    def test_retries_of_scans_are_bounded_too(self):
        cluster = FakeCluster(lambda *_: overloaded(20))
        calls = [call for _ in range(200) for call in next(cluster.ops.call("kv.scan", ({},)))]
        cluster.run(iter([calls]))
        self.assertLessEqual(len(cluster.requests), 200 + 100 + 5 * 10)

    def test_batch_succeeds_after_every_call_was_refused_once(self):
        seen = set()

        def script(_address, _method, params):
            is_first = params[0] not in seen
            seen.add(params[0])
            return overloaded(20) if is_first else WRITTEN

        cluster = FakeCluster(script)
        self.assertEqual(len(cluster.run(cluster.ops.mput({f"k{number}": "v" for number in range(250)}, None))), 250)

    def test_write_in_doubt_is_retried_before_those_that_wait(self):
        seen = []

        def script(_address, _method, params):
            cluster.now += 0.02
            seen.append(params[0])
            if seen.count(params[0]) == 1 and len(seen) <= 100:
                return error("IN_DOUBT") if len(seen) == 100 else overloaded(20)
            return WRITTEN

        cluster = FakeCluster(script)
        try:
            cluster.run(cluster.ops.mput({f"k{number}": "v" for number in range(100)}, None))
        except starling.BatchFailed as failed:
            self.assertFalse([one for one in failed.failed.values() if isinstance(one, starling.InDoubt)])
        self.assertEqual(seen.count(seen[99]), 2)

    def test_burst_waits_in_the_client_for_most_of_its_timeout(self):
        def script(*_):
            cluster.now += 0.004
            return WRITTEN

        cluster = FakeCluster(script)
        self.assertEqual(len(cluster.run(cluster.ops.mput({f"k{number}": "v" for number in range(900)}, None))), 900)

    def test_burst_of_reads_outlasts_a_stall(self):
        def script(*_):
            cluster.now += 2.0 if len(cluster.requests) == 1 else 0.004
            return {"items": []}

        cluster = FakeCluster(script)
        calls = [call for _ in range(500) for call in next(cluster.ops.call("kv.scan", ({},)))]
        cluster.run(iter([calls]))
        self.assertEqual([call.error for call in calls if call.error], [])

    def test_later_call_does_not_cut_a_burst_of_reads_short(self):
        def script(*_):
            cluster.now += 2.0 if len(cluster.requests) == 1 else 0.004
            if len(cluster.requests) == 2:
                cluster.dispatcher.start(later, cluster.now)
            return {"items": []}

        cluster = FakeCluster(script)
        later, *calls = [call for _ in range(501) for call in next(cluster.ops.call("kv.scan", ({},)))]
        cluster.run(iter([calls]))
        self.assertEqual([call.error for call in [later, *calls] if call.error], [])

    def test_read_is_retried_after_a_refusal_that_a_stall_has_delayed(self):
        def script(*_):
            if len(cluster.requests) > 1:
                return {"items": []}
            cluster.now += 2.0
            return overloaded(100)

        cluster = FakeCluster(script)
        cluster.run(cluster.ops.call("kv.scan", ({},)))
        self.assertEqual(len(cluster.requests), 2)

    def test_large_value_gets_time_by_its_size(self):
        cluster, value = FakeCluster(lambda *_: WRITTEN), bytes(1_000_000)
        cluster.features = [*cluster.features, "atomic.get"]
        for write in (cluster.ops.put("k", value, None), cluster.ops.mput({"k": value}, {"k": None}),
                      cluster.ops.request("atomic.put", b"k", value)):
            cluster.run(write)
            self.assertEqual(cluster.requests[-1][2][-1]["timeout_ms"], 3150)


if __name__ == "__main__":
    unittest.main()

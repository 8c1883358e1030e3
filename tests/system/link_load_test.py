"""A standby catches up with a source that has data already, and whose clients never pause."""

import contextlib

import harness
import sites_harness
from measure.load import Bench, Witness, run_bench

KEYS = 10_000
BENCH = ("--value-size", 1000, "--connections", 3, "--pipeline", 16, "--timeout", "60s")


def contents(site):
    found, cursor = {}, None
    while cursor != b"":
        page = site.call("kv.scan_all", {"cursor": cursor, "limit": 1000})
        found |= {(item[b"bucket"], item[b"key"]): sorted(item[b"values"]) for item in page[b"items"]}
        cursor = page[b"cursor"]
    return found


def total(site, counter):
    return sum(stats.get(counter, 0) for stats in site.call_each("node.stats"))


class LinkLoad(sites_harness.SitesTest):
    @contextlib.contextmanager
    def load(self, site):
        """Updates old keys and adds new ones."""
        bench = Bench(site, KEYS, 400, *BENCH)
        with bench.process, contextlib.closing(Witness(site)) as witness:
            try:
                yield witness
            finally:
                bench.end()
                bench.reader.join()

    def expect_catching_up(self, sink, witness):
        harness.wait_for_more(100, lambda: len(witness.acknowledged))
        keys = witness.acknowledged[-100:]
        sink.wait()
        self.assertEqual([answer[b"values"] for _, answer in sink.call("kv.mget", keys, {})],
                         [[key.encode()] for key in keys])

    def test_a_new_link_and_a_suspended_one(self):
        west, east = self.sites()
        run_bench(west, KEYS, "load", *BENCH)
        doomed = ["--bucket", "missed", *BENCH]
        run_bench(west, 500, "load", *doomed)
        with self.load(west) as witness:
            consumer = east.link_from(west)["consumer"]
            self.expect_catching_up(east, witness)

            west.kvcli("link", "suspend", consumer)
            run_bench(west, 500, "clear", *doomed)
            west.kvcli("reclaim")
            self.wait_until(lambda: total(west, b"tombstone_reaped") >= 3 * 500, "west has forgotten the deletes")
            west.kvcli("link", "resume", consumer)
            self.expect_catching_up(east, witness)
            self.assertEqual(east.json("count", "missed")["keys"], 0)
            east.kvcli("link", "verify")
        east.wait()
        at_west, at_east = contents(west), contents(east)
        self.assertGreater(len(at_west), KEYS)
        self.assertEqual([key for key in at_west | at_east if at_west.get(key) != at_east.get(key)], [])


if __name__ == "__main__":
    harness.main()

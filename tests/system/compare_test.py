"""tools/compare: measures what it is asked to, and leaves nothing behind."""

import argparse
import contextlib
import copy
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import unittest.mock

COMPARE = os.environ["COMPARE"]
sys.path.insert(0, os.path.join(os.path.dirname(COMPARE), "python"))
from lab.counters import Background, Device, descendants  # noqa: E402
from lab.nodes import wait_until  # noqa: E402
from lab.programs import SOURCE  # noqa: E402
from measure.compare import cold, cold_tables, sorted_collections  # noqa: E402
from measure.compare.docs import BLOCK, PAGES, command  # noqa: E402
from measure.compare.loads import LOADS, PUT  # noqa: E402
from measure.compare.main import parse  # noqa: E402
from measure.compare.stores.starling import Starling  # noqa: E402
from measure.compare.stores.valkey import Valkey, find_server  # noqa: E402
from measure.compare.turn import fill, measure  # noqa: E402
from measure.runner import workspace  # noqa: E402

COLD_BLOCKS = {"cold-run", *cold_tables.BLOCKS}
REDIS_PORT_BLOCKS = {"redis-port-run", "redis-port"}
COLLECTIONS_BLOCKS = {"collections-run", *sorted_collections.BLOCKS}
COUNTS_BLOCKS = {"counts-run", "counts"}


class Compare(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.directory = pathlib.Path(folder.name)

    def start(self, *flags):
        return subprocess.Popen(
            [sys.executable, COMPARE, "--stores", "log", "--keys", "2000", "--rounds", "1", "--time", "0.5",
             "--no-values", "--dir", self.directory, *flags],
            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def of_its_nodes(self):
        """Processes whose data are in the directory."""
        words = [path.read_bytes() for path in pathlib.Path("/proc").glob("[0-9]*/cmdline") if path.exists()]
        return [line for line in words if str(self.directory).encode() in line]

    def test_a_store_is_measured_under_every_load(self):
        with self.start() as compare:
            tables, words = compare.communicate()
        self.assertEqual(compare.returncode, 0, words)
        rows = [line.split(" | ") for line in tables.splitlines() if "| Starling, log | " in line]
        measured = [row for row in rows if len(row) == 9 and row[0] != "| "]
        self.assertEqual(len(measured), 8, tables)
        for row in measured:
            self.assertGreater(float(row[2].replace(",", "")), 0, tables)  # CPU
        self.assertIn("| writes stop when a server is killed | ", tables)
        self.assertEqual(list(self.directory.iterdir()), [])
        self.assertEqual(self.of_its_nodes(), [])

    def test_only_the_named_loads_and_their_pacers_run(self):
        with self.start("--only", "read, 70 %") as compare:
            tables, words = compare.communicate()
        self.assertEqual(compare.returncode, 0, words)
        self.assertEqual([load.name for load in LOADS if load.name in tables],
                         ["read, 64 connections", "read, 70 % of the rate of 64"])
        with self.start("--only", "2 MiB") as compare:
            self.assertIn("no load has '2 MiB'", compare.communicate()[1])
        self.assertEqual(compare.returncode, 1)

    def test_atomic_keys_and_the_redis_port_are_set_against_their_baselines(self):
        with self.start("--atomic", "--keys", "500", "--against", os.environ["KVNODE"]) as compare:
            tables, words = compare.communicate()
        self.assertEqual(compare.returncode, 0, words)
        ratios = re.findall(r"\| (?:cpu|rate|p50) \| ([\d.]+) \|", tables)
        self.assertEqual([float(ratio) > 0 for ratio in ratios], [True] * 9, tables)
        self.assertRegex(tables, r"to watcher, p50 and p99 \| [\d.,]+ ms, [\d.,]+ ms \| – \|")
        self.assertRegex(tables, r"writes stop when a server is killed \| \d")

    def test_a_load_generator_that_gives_up_fails_the_turn(self):
        script = """for _ in 1 2; do echo '{"reads": [], "writes": [[100, 1]]}'; done >&2; echo too few >&2; exit 1"""
        store = unittest.mock.Mock(processes=list, bench=lambda *_: ["sh", "-c", script])
        with self.assertRaisesRegex(AssertionError, "the load generator failed: too few"):
            measure(store, PUT, 1000, 0.5, Device(self.directory), Background(0, 0), {})

    def test_the_loads_have_as_many_keys_as_the_tables_say(self):
        self.assertEqual({load.keys(10_000_000) for load in LOADS}, {10_000_000})

    def test_ctrl_c_leaves_no_process_and_no_directory(self):
        with self.start() as compare:
            for line in compare.stderr:
                if "write, 1 connection" in line:
                    break
            wait_until(lambda: len(descendants(compare.pid)) > 3, "kvbench runs beside the nodes")
            self.assertNotEqual(self.of_its_nodes(), [])
            compare.send_signal(signal.SIGINT)
            compare.communicate()
        self.assertEqual(compare.returncode, 130)
        self.assertEqual(list(self.directory.iterdir()), [])
        self.assertEqual(self.of_its_nodes(), [])


@unittest.skipUnless(find_server(), "needs valkey-server, which tools/setup deep installs")
class ValkeyDurability(unittest.TestCase):
    def test_a_write_needs_two_synced_copies_of_three(self):
        directory = self.enterContext(workspace("valkey", None))
        valkey = Valkey(directory, find_server())
        first, second = valkey.servers[3:6], valkey.servers[6:]  # a replica of each master

        def write():
            return measure(valkey, PUT, 1000, 0.5, Device(directory), Background(0, 0), {})

        for replica in first:
            replica.kill()
        fill(valkey, "load", PUT, 1000)
        self.assertEqual(write().warnings, ())
        valkey.write("key")
        for replica in second:  # it still receives every write, which would satisfy WAIT
            replica.call("CONFIG", "SET", "appendonly", "no")
        self.assertRaisesRegex(AssertionError, "WAITAOF", write)
        self.assertRaises(OSError, valkey.write, "key")


class Cold(unittest.TestCase):
    def test_a_cold_run_reads_the_disk_and_fills_every_table(self) -> None:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        if Device(directory).reads() is None:
            self.skipTest("/var/tmp is not on a block device")
        if not shutil.which("fio"):
            self.enterContext(unittest.mock.patch("lab.page_cache.random_reads", return_value=1))
        with contextlib.closing(cold.ColdRun(argparse.Namespace(rounds=1, time=0.2), directory / "run", 1000)) as run:
            run.measure_all()
        self.assertGreater(run.samples["backup", "read"], 0.5)
        self.assertGreater(run.samples["cold get", "reads"], 0)
        large = copy.deepcopy(run.samples)
        large.keys += 1000
        large.values["node", "memory"][0] += 48_000
        self.assertIn("cache | 48 bytes", cold_tables.blocks(run.samples, large, run.samples)["cost-model"])
        self.assertEqual(list(directory.iterdir()), [])


class Collections(unittest.TestCase):
    def test_every_row_is_measured_and_wrong_replies_end_the_run(self) -> None:
        directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        starling = Starling(directory, 1000, True, False)
        self.addCleanup(starling.cluster.close)
        rows = sorted_collections.rows_of(1000)
        stores = {load: starling for row in rows for load in row}  # also in place of etcd, which needs a download
        arguments = argparse.Namespace(rounds=1, time=1)
        with (unittest.mock.patch("measure.compare.sorted_collections.fill"),
              self.assertRaisesRegex(AssertionError, "wrong items")):
            sorted_collections.run_turns(stores, arguments, Device(directory))
        table = sorted_collections.table_of(rows, sorted_collections.run_turns(stores, arguments, Device(directory)))
        self.assertEqual([float(ratio) > 0 for ratio in re.findall(r"([\d.]+)×", table)], [True] * 6, table)


class WriteDocs(unittest.TestCase):
    def setUp(self):
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for page in PAGES:
            (self.tree / page).parent.mkdir(parents=True, exist_ok=True)
            (self.tree / page).write_text(BLOCK.sub(r"<!-- generated: \1 -->\nSTALE\n<!-- end -->",
                                                    (SOURCE / page).read_text()))
        self.before = self.pages()

    def pages(self):
        return "".join((self.tree / page).read_text() for page in PAGES)

    def stale_blocks(self) -> set[str]:
        return {block[1] for block in BLOCK.finditer(self.pages()) if "STALE" in block[0]}

    def compare(self, *flags, status):
        done = subprocess.run([sys.executable, COMPARE, "--write-docs", self.tree, "--stores", "log", "--keys", "500",
                               "--rounds", "1", "--time", "0.5", *flags], capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout

    def test_one_run_replaces_all_its_blocks_and_nothing_else(self):
        printed = self.compare("--only", "write, 64", "--against", os.environ["KVNODE"], status=0)
        for load in ("write", "atomic write"):
            self.assertRegex(printed, rf"\| {load}, 64 connections \| Starling before \| \d")
        after = self.pages()
        self.assertEqual(BLOCK.sub("", after), BLOCK.sub("", self.before))
        self.assertEqual(self.stale_blocks(), COLD_BLOCKS | REDIS_PORT_BLOCKS | COLLECTIONS_BLOCKS | COUNTS_BLOCKS)
        self.assertRegex(after, r"\| atomic write, 64 connections( \| [\d.,]+ \| [\d.,]+ \| [\d.]+×){2} \|")
        self.assertNotIn(os.environ["KVNODE"], after)
        self.assertRegex(after, r"watcher, p50 and p99: \d")
        baseline, value, ratio = (float(cell.replace(",", "")) for cell in re.search(
            r"\| Atomic key: write, 64 connections; CPU, µs \| ([\d.,]+) \| ([\d.,]+) \| ([\d.]+)× \|", after).groups())
        self.assertAlmostEqual(value / baseline / ratio, 1, delta=0.05)

    def test_one_command_runs_every_mode_with_its_own_defaults(self):
        runs = parse(["--all", "--write-docs", "--against", os.environ["KVNODE"]])
        self.assertLessEqual({"redis", "valkey", "etcd"}, set(runs[0].stores))
        self.assertEqual([re.sub(r"tools/compare |--write-docs | \S+/kvnode", "", command(run)) for run in runs], [
            "--keys 50000 --time 1 --rounds 3 --against", "--counts --rounds 1 --against",
            "--redis-port --keys 20000 --time 1 --rounds 3", "--collections --keys 1000000 --time 1 --rounds 3",
            "--cold --keys 500000 --time 1.5 --rounds 3"])

    def test_a_failed_run_changes_no_page(self):
        self.assertIn("the pages are unchanged", self.compare("--against", "/bin/echo", status=1))
        self.assertEqual(self.pages(), self.before)

    def test_mistakes_are_reported_before_the_run(self):
        self.assertIn("neither --atomic", self.compare("--atomic", status=2))
        self.assertIn("--cold takes only", self.compare("--cold", status=2))
        self.assertIn("--counts takes only", self.compare("--counts", status=2))
        self.assertIn("need --counts", self.compare("--record-budget", status=2))
        (self.tree / "README.md").write_text("no markers")
        self.assertRegex(self.compare(status=1), r"^compare: .*generated: headlines")


if __name__ == "__main__":
    unittest.main(verbosity=2)

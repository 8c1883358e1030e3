"""The Python package against a real cluster, with nodes that are killed, stopped and moved under it."""

import asyncio
import contextlib
import doctest
import itertools
import multiprocessing
import os
import pathlib
import re
import selectors
import shutil
import signal
import socket
import subprocess
import sys
import threading
import unittest
import unittest.mock
from concurrent.futures import ThreadPoolExecutor

import harness
from lab.cluster import are_settled

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
sys.path.insert(0, str(SOURCE / "src/python"))
import starling  # noqa: E402


def address(node):
    return "{}:{}".format(*node.client)


def union(values):
    """Returns the union of comma-separated sets."""
    return b",".join(sorted({word for value in values for word in value.split(b",")}))


def with_word(word):
    return lambda words: union([words, word]) if words else word


def increment(count):
    return b"%d" % (int(count or 0) + 1)


@contextlib.contextmanager
def sent_requests():
    """Collects the methods of the requests that clients hand to their connections."""
    sent, message = [], starling._protocol.Request.message

    def record(request, msgid):
        sent.append(request.method)
        return message(request, msgid)

    with unittest.mock.patch.object(starling._protocol.Request, "message", record):
        yield sent


class Load:
    """Threads that share a client. Each writes keys of its own, and its words into sets that all share."""

    def __init__(self, client, threads=4):
        self.client = client
        self.stopping = threading.Event()
        self.written, self.failures = {}, []
        self.threads = [threading.Thread(target=self.run, args=(name,)) for name in range(threads)]
        for thread in self.threads:
            thread.start()

    def run(self, name):
        for number in itertools.count():
            if self.stopping.is_set():
                return
            word = b"%d-%d" % (name, number)
            try:
                self.client[f"own {name} {number}"] = word
                self.written[f"own {name} {number}"] = word
                self.client.update(f"set {number // 50}", with_word(word), merge=union)
                self.written[f"set {number // 50}", name, number] = word
            except starling.Error as error:
                self.failures.append(error)

    def end(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join()

    def lost(self):
        """Returns the acknowledged writes that are missing."""
        keys = {key if isinstance(key, str) else key[0] for key in self.written}
        stored = self.client.mget(keys)
        words = {key: set(union(found if isinstance(found, tuple) else [found or b""]).split(b","))
                 for key, found in stored.items()}
        return [key for key, word in self.written.items() if word not in words[key if isinstance(key, str) else key[0]]]


class Installed(harness.SystemTest):
    def test_pip_installs_from_a_git_url(self):
        """Installs offline, from a repository that holds a copy of the package."""
        shutil.copytree(SOURCE / "src/python", self.root / "repository/src/python")
        for command in ("init", "add .", "-c user.name=test -c user.email=test@example.com commit -m test"):
            subprocess.run(["git", *command.split()], cwd=self.root / "repository", check=True, capture_output=True)
        documented = re.search(r'pip install "(.*?)"', (SOURCE / "docs/develop/python.md").read_text())[1]
        requirement = documented.replace("$URL", (self.root / "repository").as_uri())
        pip = subprocess.run([sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-deps",
                              "--target", self.root / "site", requirement], capture_output=True, text=True)
        self.assertEqual(pip.returncode, 0, pip.stdout + pip.stderr)
        program = "import importlib.metadata as of, starling; print(starling.__file__, of.version('starling-kv'))"
        output = subprocess.run([sys.executable, "-c", program], env={"PYTHONPATH": self.root / "site"}, check=True,
                                capture_output=True, text=True).stdout.split()
        self.assertEqual(output, [str(self.root / "site/starling/__init__.py"), starling.__version__])
        self.assertTrue((self.root / "site/starling/py.typed").exists())


class UnderFaults(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.three = self.cluster()
        self.client = starling.Client(address(self.three[0]), timeout=30)
        self.addCleanup(self.client.close)

    def wait_for_writes(self, load):
        """Until so many more keys are written that every node was the first replica of some."""
        harness.wait_for_more(80, lambda: len(load.written), unless=lambda: load.failures)

    def check(self, load):
        load.end()
        self.assertGreater(len(load.written), 200)
        self.assertEqual(load.failures, [])
        self.assertEqual(load.lost(), [])

    def test_rolling_kills_fail_no_call_and_lose_no_write(self):
        load = Load(self.client)
        self.addCleanup(load.end)
        for node in self.three * 2:
            self.wait_for_writes(load)
            node.kill()
            self.wait_for_writes(load)
            node.start("ready:")
        self.check(load)

    def test_frozen_node_fails_no_call(self):
        load = Load(self.client)
        self.addCleanup(load.end)
        for node in self.three:
            self.wait_for_writes(load)
            node.freeze()
            self.wait_for_writes(load)
            node.thaw()
        self.check(load)

    def test_nodes_are_found_at_new_addresses(self):
        self.client["k"] = "v"
        for node in self.three:
            node.stop()
            node.client = ("127.0.0.1", next(harness.PORTS))
            node.settings["listen.client"] = address(node)
            node.start("ready:")
            with node.connect() as observer:
                self.wait_until(lambda: self.is_connected_after_calls(observer), every=0.05)

    def is_connected_after_calls(self, observer):
        """The client refreshes the ring, and dials a key's replica, only during calls."""
        self.assertEqual(self.client["k"], b"v")
        self.client.mget(f"k{i}" for i in range(30))
        return observer.call("node.stats")[b"client_connections"] > 1

    def test_only_seed_may_leave_the_cluster(self):
        load = Load(self.client)
        self.addCleanup(load.end)
        self.three.append(self.node("node4", cluster__seeds=self.three[0].peer).start("ready:"))
        self.wait_until(lambda: are_settled(self.three))
        named = self.three.pop(0)
        self.client.call("cluster.leave", "node1", {"timeout_ms": 30_000})
        self.assertEqual(named.process.wait(harness.PATIENCE), 0)
        self.wait_until(lambda: are_settled(self.three))
        self.check(load)
        self.assertTrue(self.client.call("cluster.status")["ready"])

    def test_scan_fails_over(self):
        keys = {f"key {i}".encode(): b"v" for i in range(3000)}
        self.client.mput(keys, seen=None)
        scan = self.client.items()
        seen = dict(itertools.islice(scan, 1200))
        self.three[0].kill()
        seen.update(scan)
        self.assertEqual(seen, keys)

    def test_write_without_a_quorum_reports_its_outcome(self):
        self.client["k"] = "v"
        self.three[1].kill()
        self.three[2].kill()
        with self.assertRaises(starling.Error) as failed:
            self.client.put("k", "w", seen=None, timeout=2)
        error = failed.exception
        if isinstance(error, starling.InDoubt):
            self.assertIn("a new write unless it has the same request_id", str(error))
            self.assertTrue(error.request_id)
        else:
            self.assertIn("Nothing happened; try again a little later", str(error))
            self.assertTrue(error.retryable)

    def test_w_one_writes_with_one_node_left(self):
        self.client.put("k", "v", w="all")
        self.three[1].kill()
        self.three[2].kill()
        self.client.put("k", "w", w="one")
        self.assertEqual(self.client.get("k", r="one"), b"w")
        self.client.delete("k", w="one")
        self.assertIsNone(self.client.get("k", r="one"))

    def test_more_concurrent_updates_than_the_sibling_limit_all_succeed(self):
        async def use():
            async with starling.AsyncClient(address(self.three[0]), timeout=60) as client:
                await asyncio.gather(*(client.update("hot", with_word(b"%d" % i), union) for i in range(128)))

        asyncio.run(use())
        self.assertEqual(len(union(self.client.read("hot").values).split(b",")), 128)

    def test_asyncio_tasks_survive_a_killed_node(self):
        async def use():
            async with starling.AsyncClient(*map(address, self.three), timeout=30) as client:
                for node in self.three:
                    writes = [asyncio.ensure_future(client.update(f"k{i}", increment)) for i in range(300)]
                    await asyncio.wait(writes, return_when=asyncio.FIRST_COMPLETED)
                    node.kill()
                    await asyncio.gather(*writes)
                    node.start("ready:")
                return [found async for found in client.items("k")]

        found = dict(asyncio.run(use()))
        self.assertEqual(len(found), 300)
        self.assertEqual(set(found.values()), {b"3"})


class OneNode(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.node_ = self.lone_node()
        self.client = starling.Client(address(self.node_), timeout=30)
        self.addCleanup(self.client.close)

    def test_forked_processes_have_their_own_connections(self):
        self.client["k"] = "v"

        def read():
            sys.exit(any(self.client["k"] != b"v" for _ in range(100)))

        children = [multiprocessing.get_context("fork").Process(target=read) for _ in range(4)]
        for child in children:
            child.start()
        read_here = [self.client["k"] for _ in range(100)]
        for child in children:
            child.join()
        self.assertEqual([child.exitcode for child in children], [0] * 4)
        self.assertEqual(set(read_here), {b"v"})
        self.assertEqual(self.client["k"], b"v")

    def test_client_is_usable_after_a_signal(self):
        def interrupt(*_):
            raise KeyboardInterrupt

        self.client["k"] = "v"
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, interrupt))
        self.node_.freeze()
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        with self.assertRaises(KeyboardInterrupt):
            self.client.get("k")
        self.node_.thaw()
        self.assertEqual(self.client["k"], b"v")

    def test_close_ends_the_calls_of_other_threads(self):
        self.client["k"] = "v"
        self.node_.freeze()
        self.addCleanup(self.node_.thaw)
        ended = []

        def wait(call, *arguments):
            try:
                call(*arguments)
            except starling.Error as error:
                ended.append(type(error))

        threads = [threading.Thread(target=wait, args=call)
                   for call in ((self.client.get, "k"), (self.client.get, "l"), (self.client.delete, "k"))]
        with sent_requests() as sent:
            for thread in threads:
                thread.start()
            self.wait_until(lambda: sent.count("kv.get") >= len(threads), every=0.01)
        self.client.close()
        for thread in threads:
            thread.join()
        self.assertEqual(ended, [starling.Refused] * 3)
        with self.assertRaisesRegex(ValueError, "closed"):
            self.client.get("k")

    def test_cancel_and_close_end_tasks_cleanly(self):
        async def use():
            async with starling.AsyncClient(address(self.node_), timeout=30) as client:
                await client.put("k", "v")
                self.node_.freeze()
                with self.assertRaises(asyncio.TimeoutError):
                    await asyncio.wait_for(client.get("k"), 0.2)
                self.node_.thaw()
                self.assertEqual(await client.get("k"), b"v")
                self.node_.freeze()
                with sent_requests() as sent:
                    late = asyncio.ensure_future(client.put("k", "w", seen=None))
                    await asyncio.to_thread(self.wait_until, lambda: "kv.put" in sent, every=0.01)
            self.node_.thaw()
            with self.assertRaises(starling.InDoubt):
                await late

        asyncio.run(use(), debug=True)

    def test_event_loops_share_a_client_and_leak_no_connection(self):
        self.client["k"] = "v"
        client = starling.AsyncClient(address(self.node_), timeout=30)
        descriptors = len(os.listdir("/proc/self/fd"))
        with ThreadPoolExecutor(4) as threads:
            self.assertEqual(set(threads.map(lambda _: asyncio.run(client.get("k")), range(60))), {b"v"})
        self.assertLess(len(os.listdir("/proc/self/fd")), descriptors + 20)
        asyncio.run(client.close())
        self.assertLessEqual(len(os.listdir("/proc/self/fd")), descriptors)

    def test_asyncio_works_with_a_selector_that_has_no_descriptor(self):
        async def use():
            async with starling.AsyncClient(address(self.node_), timeout=30) as client:
                return await client.get("k", "missing")

        with unittest.mock.patch("selectors.DefaultSelector", selectors.SelectSelector):
            self.assertEqual(asyncio.run(use()), "missing")

    def test_slow_name_resolution_is_awaited(self):
        resolve = socket.getaddrinfo

        def slowly(*arguments, **options):
            harness.elapse(3, "the name server is slower than the connect timeout")
            return resolve(*arguments, **options)

        async def use():
            async with starling.AsyncClient(name, timeout=30) as client:
                return await client.get("k")

        self.client["k"] = "v"
        name = "localhost:{}".format(self.node_.client[1])
        with unittest.mock.patch("socket.getaddrinfo", slowly):
            with starling.Client(name, timeout=30) as client:
                self.assertEqual(client.get("k"), b"v")
            self.assertEqual(asyncio.run(use()), b"v")

    def test_concurrent_updates_lose_nothing(self):
        def add(name):
            for number in range(20):
                self.client.update("set", with_word(b"%d-%d" % (name, number)), merge=union)

        threads = [threading.Thread(target=add, args=(name,)) for name in range(6)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        words = self.client.update("set", lambda words: words, merge=union).split(b",")
        self.assertEqual(len(words), 6 * 20)

    def test_binary_and_maximum_size_values_round_trip(self):
        for value in (b"", bytes(range(256)), os.urandom(8 << 20)):
            self.client[b"\x00\xff"] = value
            self.assertEqual(self.client[b"\x00\xff"], value)
        with self.assertRaisesRegex(starling.Refused, "MiB"):
            self.client.put("k", bytes(10 << 20), seen=None)
        self.assertEqual(self.client[b"\x00\xff"], value)

    def test_batch_items_fail_independently(self):
        with self.assertRaises(starling.BatchFailed) as failed:
            self.client.mput({"a": "1", "": "2"}, seen=None)
        self.assertEqual(list(failed.exception.failed), [""])
        self.assertIn("a key has 1 to 4096 bytes", str(failed.exception))
        self.assertEqual(list(failed.exception.done), ["a"])
        self.assertEqual(self.client["a"], b"1")


class NoNode(unittest.TestCase):
    def test_invalid_host_name_is_reported(self):
        with starling.Client("a..b:4701", timeout=5) as client, self.assertRaisesRegex(starling.Refused, "looked up"):
            client.get("k")

        async def use():
            async with starling.AsyncClient("a..b:4701", timeout=5) as client:
                await client.get("k")

        with self.assertRaisesRegex(starling.Refused, "a..b:4701 .*(label|encod)"):
            asyncio.run(use())

    def test_unreachable_nodes_are_listed_with_causes(self):
        port = next(harness.PORTS)
        with starling.Client(f"127.0.0.1:{port}", f"localhost:{port}", timeout=0.5) as client:
            with self.assertRaises(starling.Refused) as refused:
                client.get("k")
        self.assertIn(f"127.0.0.1:{port} (Connection refused), localhost:{port} (Connection refused)",
                      str(refused.exception))


class Manual(harness.SystemTest):
    def test_recipes_are_exact_with_concurrent_writers(self):
        recipes = {"c": self.enterContext(starling.Client(map(address, self.cluster()), timeout=60))}
        for example in doctest.DocTestParser().get_examples((SOURCE / "docs/develop/siblings.md").read_text()):
            if example.source.startswith(("def ", "import ")):
                exec(example.source, recipes)

        def work(writer):
            for number in range(25):
                recipes["increment"]("visits", writer)
                recipes["set_item"]("cart", f"{writer}{number + 1}", True)
                recipes["set_item"]("cart", f"{writer}{number}", False)

        with ThreadPoolExecutor(4) as threads:
            list(threads.map(work, "abcd"))
        self.assertEqual((recipes["total"]("visits"), recipes["cart"]("cart")), (100, ["a25", "b25", "c25", "d25"]))

    def test_examples_run_as_written(self):
        self.run_examples("docs/develop/python.md")

    def test_examples_of_the_reference_run_as_written(self):
        self.run_examples("docs/reference/libraries.md")

    def run_examples(self, page):
        text = (SOURCE / page).read_text().replace("127.0.0.1:4701", address(self.lone_node()))
        blocks = re.findall(r"```python\n(.*?)```", text, re.DOTALL)
        examples = "".join(block for block in blocks if block.startswith(">>>"))
        test = doctest.DocTestParser().get_doctest(examples, {}, page, page, 0)
        self.assertEqual(doctest.DocTestRunner().run(test).failed, 0)
        for program in blocks:
            if not program.startswith(">>>"):
                output = subprocess.run([sys.executable, "-c", program], check=True, capture_output=True, text=True,
                                        env={**os.environ, "PYTHONPATH": str(SOURCE / "src/python")})
                self.assertIn("b'hello'", output.stdout)
                self.assertIn("b'page/99'", output.stdout)
                self.assertEqual(output.stderr, "")


if __name__ == "__main__":
    harness.main()

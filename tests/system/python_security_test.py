"""The Python package against secured nodes, as a user who may write one bucket."""

import asyncio
import io
import os
import pathlib
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import gunicorn_test
import harness
import python_interruption_test as interruption
import secured
from lab.security import Login
from python_test import Load, starling

MEBIBYTE = 1 << 20


class Case(secured.SecuredTest):
    def client(self, *nodes, login, **options):
        addresses = [node.address for node in nodes]
        return self.enterContext(starling.Client(addresses, login=login, **{"timeout": 100, **options}))

    def check_rejected(self, client, cause):
        begun = time.monotonic()
        with self.assertRaisesRegex(starling.Unauthenticated, cause) as raised:
            client.get("k")
        self.assertLess(time.monotonic() - begun, 30)
        self.assertNotIn("stl_", f"{raised.exception} {raised.exception!r}")

    def log_in_by_default(self, node):
        login = self.add_user(node, "shop", "--write", "")
        self.enterContext(mock.patch.dict(os.environ, STARLING_LOGIN=str(login.path)))


class OneNode(Case):
    def setUp(self):
        super().setUp()
        self.alone = self.lone_node()
        self.shop = self.add_user(self.alone, "shop", "--write", "carts", "--read", "catalog")

    def test_one_buckets_permission_covers_every_data_call(self):
        carts = self.client(self.alone, login=self.shop.path).bucket("carts")
        seen = carts.put("ann", "milk")
        carts.put("ann", "eggs", seen=seen)
        carts.put("ann", "bread", seen=seen)
        self.assertEqual(carts.update("ann", lambda cart: cart + b"!", merge=max), b"eggs!")
        self.assertIn("ann", carts)
        del carts["ann"]
        carts.mput({"a": "1", "b": "2"})
        carts.mdelete(["b"])
        self.assertEqual(carts.mget(["a", "b"]), {"a": b"1", "b": None})
        self.assertEqual((list(carts.keys()), list(carts.items())), ([b"a"], [(b"a", b"1")]))

        film, reached = os.urandom(20 * MEBIBYTE), []

        def stop(progress):
            reached.append(progress)
            raise InterruptedError

        carts["most"] = film[:8 * MEBIBYTE]
        self.assertTrue(carts["most"] == film[:8 * MEBIBYTE])
        with self.assertRaises(InterruptedError):
            carts.upload("film", io.BytesIO(film), progress=stop)
        carts.upload("film", io.BytesIO(film), go_on=reached[0].token)
        for source in "film", dict(carts.items("film"))[b"film"]:
            with carts.open(source) as file:
                self.assertTrue(file.read() == film)

    def test_asyncio_streams_beside_small_calls(self):
        film = os.urandom(9 * MEBIBYTE)

        async def run():
            login = starling.Login.parse(self.shop.path.read_text())
            async with starling.AsyncClient(self.alone.address, login=login, timeout=100) as client:
                carts = client.bucket("carts")
                await asyncio.gather(carts.upload("film", film), *(carts.put(f"k{i}", "v") for i in range(100)))
                self.assertEqual(len([key async for key in carts.keys("k")]), 100)
                return await (await carts.open("film")).read()

        self.assertTrue(asyncio.run(run()) == film)

    def test_other_calls_are_denied_and_the_client_stays_usable(self):
        client = self.client(self.alone, login=self.shop.path)
        for call in (lambda: client.get("k"), lambda: client.bucket("catalog").put("k", "v"),
                     lambda: client.bucket("catalog").upload("k", bytes(9 * MEBIBYTE)),
                     lambda: list(client.bucket("other").keys()), lambda: client.call("cluster.status")):
            with self.assertRaisesRegex(starling.Refused, "^DENIED"):
                call()
        self.assertIsNone(client.bucket("catalog").get("k"))

    def test_each_mistake_is_named(self):
        stranger = self.node("stranger").install_keys(self.new_key("other.key")).start("ready:")
        plain = self.node("plain", secured=False).start("ready:")
        wrong = starling.Login("shop", "stl_" + "A" * 43, self.shop.ca)
        for node, login, cause in [(self.alone, False, r"\(.*TLS.*\)"), (self.alone, wrong, r"\(.*token.*\)"),
                                   (stranger, self.shop.path, "not trusted"),
                                   (plain, self.shop.path, "does not speak TLS")]:
            self.check_rejected(self.client(node, login=login), cause)

    def test_a_rotated_token_is_read_from_the_file_and_a_removed_user_is_rejected(self):
        carts = self.client(self.alone, login=self.shop.path).bucket("carts")
        carts["k"] = "v"
        self.kvcli(self.alone, "user", "rotate", "shop", "-o", "new.login")
        self.check_rejected(carts, "token")
        (self.root / "new.login").replace(self.shop.path)
        self.assertEqual(carts["k"], b"v")
        self.kvcli(self.alone, "user", "remove", "shop")
        self.check_rejected(carts, "token")

    def test_threads_and_forks_share_a_client(self):
        carts = self.client(self.alone, login=self.shop.path).bucket("carts")

        def use(name):
            for value in (os.urandom(40_000) for _ in range(10)):
                carts[name] = value
                self.assertEqual(carts[name], value)

        use("parent")
        if (child := os.fork()) == 0:
            try:
                use("child")
                os._exit(0)
            finally:
                os._exit(1)
        with ThreadPoolExecutor(8) as threads:
            list(threads.map(use, "abcdefgh"))
        self.assertEqual(os.waitpid(child, 0)[1], 0)


class Cluster(Case):
    def test_a_node_that_has_not_heard_of_the_user_fails_no_call(self):
        unaware, *others = self.cluster()
        unaware.stop()
        login = self.add_user(others[0], "shop", "--write", "")
        for node in others:
            node.freeze()
        unaware.start()
        self.check_rejected(self.client(unaware, login=login.path), "token")
        client = self.client(unaware, *others, login=login.path)
        with ThreadPoolExecutor() as threads:
            written = threads.submit(client.put, "k", "v")
            harness.elapse(0.5, "the call must not fail while the only running node rejects the login")
            for node in others:
                node.thaw()
            self.assertEqual(written.result().siblings, 1)

    def test_rotating_the_key_and_the_token_fails_no_call(self):
        nodes, new_key, both = self.cluster(), self.new_key("new.key"), self.root / "both.key"
        both.touch(mode=0o600)
        both.write_text(self.key.read_text() + new_key.read_text())
        login = self.add_user(nodes[0], "shop", "--write", "")
        load = Load(self.client(*nodes, login=login.path))
        try:
            self.kvcli(nodes[0], "user", "rotate", "shop", "--keep-old", "-o", "new.login")
            (self.root / "new.login").replace(login.path)
            for node in nodes:
                node.install_keys(both)
            for node in nodes:
                self.wait_until(lambda: len(self.status(node)["security"]["key_fingerprints"]) == 2)
                self.wait_until(lambda: self.kvcli(node, "get", "none", login=login, code=None).returncode == 3,
                                f"{node.name} accepts the new token")
            harness.wait_for_more(100, lambda: len(load.written), unless=lambda: load.failures)
            self.run_kvcli("--cluster-key", both, "security", "update-login", login.path)
            for node in nodes:
                node.install_keys(new_key)
                self.wait_until(lambda: self.kvcli(node, "get", "none", key=new_key, code=None).returncode == 3)
            harness.wait_for_more(21, lambda: len(load.written), unless=lambda: load.failures)
        finally:
            load.end()
        self.assertEqual((load.failures, load.lost()), ([], []))


class Interruption(interruption.Plain, Case):
    """Repeats the tests of interruption at every line, over TLS."""

    def start_node(self):
        node = self.lone_node()
        self.log_in_by_default(node)
        return node


class AsyncioInterruption(interruption.Asyncio, Case):
    start_node = Interruption.start_node


class Gunicorn(gunicorn_test.Gunicorn, Case):
    def cluster(self):
        nodes = super().cluster()
        self.log_in_by_default(nodes[0])
        login = Login(pathlib.Path(os.environ["STARLING_LOGIN"]))
        for node in nodes:
            node.login = login


if __name__ == "__main__":
    harness.main()

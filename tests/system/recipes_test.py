"""The commands in the docs of HTTP, Redis and smaller stores, run as they are written, answer as it says there."""

import http.client
import os
import pathlib
import re
import shutil
import subprocess
import unittest

import harness
import secured

DOCS = pathlib.Path(__file__).resolve().parent.parent.parent / "docs"

# The address of an upload has one of its own.
CONTEXT = re.compile(r"(?<![A-Za-z0-9+/:])[A-Za-z0-9+/]{20,}={0,2}|(?<=/uploads/)[A-Za-z0-9_-]+")


def recipes(text):
    """Each command of the shell, and the lines that the text says it answers; None where it says nothing."""
    for block in re.findall(r"```sh\n(.*?)```", text, re.DOTALL):
        if not block.startswith("$ "):
            yield from ((line, None) for line in block.splitlines() if line.startswith("curl"))
            continue
        for recipe in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
            command, *answer = recipe.splitlines()
            yield command, answer


class Written:
    """What docs and a node say: the same, but for contexts. Each in the text stands for one of the node."""

    def __init__(self):
        self.contexts = {}

    def as_typed(self, command):
        return CONTEXT.sub(lambda match: self.contexts.get(match[0], match[0]), command)

    def is_answer(self, expected, line):
        """An answer may be shortened with three dots."""
        shape = ".*".join(map(re.escape, CONTEXT.sub("...", expected).split("...")))
        if not re.fullmatch(shape, line):
            return False
        self.contexts.update(zip(CONTEXT.findall(expected), CONTEXT.findall(line)))
        return True


@unittest.skipUnless(shutil.which("curl") and shutil.which("nc"), "curl or nc is not installed")
class Recipes(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.ports = {"4703": str(next(harness.PORTS)), "4704": str(next(harness.PORTS))}
        self.redis_port = next(harness.PORTS)
        self.lone_node(listen__http=f"127.0.0.1:{self.ports['4703']}", listen__text=f"127.0.0.1:{self.ports['4704']}",
                       listen__redis=f"127.0.0.1:{self.redis_port}")
        (self.root / "photo.jpg").write_bytes(os.urandom(100_000))
        for film in ("film.mp4", "talk.mp4"):
            (self.root / film).write_bytes(os.urandom(3_000_000))

    def here(self, text):
        """With the ports of this node."""
        for port, real in self.ports.items():
            text = re.sub(rf"(localhost[: ]){port}\b", rf"\g<1>{real}", text)
        return text.replace("redis-cli", f"redis-cli --no-raw -p {self.redis_port}")

    def shell(self, command):
        done = subprocess.run(["bash", "-c", self.here(command)], cwd=self.root, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, timeout=harness.PATIENCE, check=True)
        return done.stdout.decode(errors="replace").splitlines()

    def try_all(self, *names):
        written = Written()
        tried = 0
        for command, expected in recipes("".join((DOCS / name).read_text() for name in names)):
            if "https://" in command:
                continue  # see SecuredRecipes
            tried += 1
            if command.endswith("# resume"):
                os.truncate(self.root / "copy.mp4", 1_000_000)
            with self.subTest(command):
                lines = iter(self.shell(written.as_typed(command)))
                for answer in expected or ():
                    self.assertTrue(any(written.is_answer(self.here(answer), line) for line in lines), answer)
                if expected is not None and not re.search(" -[iI] ", command):
                    self.assertEqual(list(lines), [])
        self.assertGreater(tried, 5)

    def test_http(self):
        self.try_all("develop/http.md")
        self.assertEqual((self.root / "copy.jpg").read_bytes(), (self.root / "photo.jpg").read_bytes())

    def test_http_reference(self):
        self.node("n4", cluster__seeds=self.nodes[0].peer, cluster__join="manual").start()
        self.wait_until(lambda: self.nodes[0].call("cluster.join", ["n4"], {"dry_run": True}),
                        tolerate=harness.RpcError)
        self.try_all("reference/http.md")
        self.assertTrue((self.root / "copy.mp4").read_bytes() == (self.root / "film.mp4").read_bytes())

    @unittest.skipUnless(shutil.which("redis-cli"), "redis-cli is not installed")
    def test_redis(self):
        self.try_all("develop/redis.md", "reference/redis.md")

    def test_smaller_stores(self):
        self.try_all("reference/smaller-stores.md")


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class SecuredRecipes(secured.SecuredTest):
    def test_https(self):
        node = self.node("secured").start("ready:")
        login = self.add_user(node, "shop", "--read", "carts")
        login.ca_file.rename(self.root / "ca.pem")
        self.kvcli(node, "-b", "carts", "put", "ann", "milk")
        [command] = [command for command, _ in recipes((DOCS / "develop/http.md").read_text()) if "https://" in command]
        done = subprocess.run(["bash", "-c", command.replace("4703", node.http.split(":")[1])], cwd=self.root,
                              env={**os.environ, "TOKEN": login.token}, capture_output=True, timeout=harness.PATIENCE)
        self.assertEqual(done.stdout, b"milk", done.stderr)


class ConcurrentWriters(harness.SystemTest):
    def test_if_none_match_keeps_exactly_the_values_that_it_accepted(self):
        ports = [next(harness.PORTS) for _ in range(3)]
        nodes = [self.node(f"node{port}", cluster__init="false", listen__http=f"127.0.0.1:{port}").start()
                 for port in ports]
        client = self.enterContext(nodes[0].connect())
        client.call("cluster.init", [node.peer for node in nodes])
        writers = {b"%d" % port: http.client.HTTPConnection("127.0.0.1", port) for port in ports}
        for node, writer in zip(nodes, writers.values()):
            node.wait_for("ready:")
            self.addCleanup(writer.close)

        def race(key):
            """Returns the values that were accepted."""
            accepted = []
            for value, writer in writers.items():
                writer.request("PUT", f"/v1/kv/{key}", value, {"If-None-Match": "*"})
            for value, writer in writers.items():
                response = writer.getresponse()
                self.assertIn(response.status, (200, 201, 204, 412), response.read())
                if response.status != 412:
                    accepted.append(value)
            return accepted

        for key in map(str, range(30)):
            accepted = race(key)
            self.assertTrue(accepted)
            self.assertEqual(race(key), [])
            self.assertCountEqual(client.get(key)[b"values"], accepted)


if __name__ == "__main__":
    harness.main()

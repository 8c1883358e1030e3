"""Lints the HTTP examples in Go and Java, and runs them and the one in JavaScript against nodes that fail."""

import collections
import contextlib
import http.client
import http.server
import os
import pathlib
import shutil
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse

import harness
import secured

DOCS = pathlib.Path(__file__).resolve().parent.parent.parent / "docs"
EXAMPLES = DOCS / "examples"
CUSTOMER = "../Zoë + Bob?a=1&b#100%"
OUTPUT = "orders: 1\nwishes: tea\n"

Response = collections.namedtuple("Response", "status headers body")
DENIED = Response(403, [], b"DENIED")


def run(*command, **environment):
    return subprocess.run(command, env={**os.environ, "LC_ALL": "C.UTF-8", **environment}, capture_output=True,
                          encoding="utf-8", errors="replace", timeout=harness.PATIENCE)


def run_silently(*command):
    """Fails if a compiler or linter has anything to say."""
    done = run(*command)
    assert (done.returncode, done.stdout + done.stderr) == (0, ""), f"{command}\n{done.stdout}{done.stderr}"


def ask(node, verb, path, body=None, headers=()):
    connection = http.client.HTTPConnection(node.settings["listen.http"], timeout=harness.PATIENCE)
    with contextlib.closing(connection):
        connection.request(verb, path, body, dict(headers))
        response = connection.getresponse()
        return Response(response.status, response.getheaders(), response.read())


def url(node):
    return f"http://{node.settings['listen.http']}"


class Proxy(http.server.BaseHTTPRequestHandler):
    """Forwards to `server.node`, except that `server.on_write(id, forward)` answers writes; None hangs up."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))

        def forward():
            return ask(self.server.node, self.command, self.path, body, self.headers)

        is_read = self.command == "GET"
        response = forward() if is_read else self.server.on_write(self.headers["Idempotency-Key"], forward)
        self.close_connection = response is None
        if response:
            self.send_response_only(response.status)
            for header in {"Content-Length": len(response.body), **dict(response.headers)}.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(response.body)

    do_PUT = do_POST = do_GET


class Example:
    """The tests of every example. A subclass sets `command`, which takes the URLs, and the paths of its two keys."""

    def setUp(self):
        super().setUp()
        self.members = harness.shared_nodes()
        for path in (self.orders, self.wishes):
            self.assertEqual(ask(self.members[0], "DELETE", path).status, 200)

    def proxies(self, on_write):
        """Yields the URL of a proxy for each member."""
        for node in self.members:
            server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", next(harness.PORTS)), Proxy))
            server.node, server.on_write = node, on_write
            threading.Thread(target=server.serve_forever, args=(0.01,)).start()
            self.addCleanup(server.shutdown)
            yield f"http://127.0.0.1:{server.server_port}"

    def assert_succeeds(self, *urls, **environment):
        done = run(*self.command, *urls, **environment)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, OUTPUT, ""))

    def assert_stored(self, orders, wishes):
        self.assertEqual([ask(self.members[0], "GET", path).body for path in (self.orders, self.wishes)],
                         [orders, wishes])

    def failure_after(self, *responses):
        """Returns the program's message when the attempts of its writes get exactly these responses."""
        left = list(responses)
        done = run(*self.command, *self.proxies(lambda *_: left.pop(0)))
        self.assertEqual((done.returncode, left), (1, []), done.stderr)
        return done.stderr

    def test_a_dead_node_and_a_frozen_node_are_passed_over(self):
        with contextlib.ExitStack() as frozen:
            self.members[0].freeze()
            frozen.callback(self.members[0].thaw)
            self.assert_succeeds(f"http://127.0.0.1:{next(harness.PORTS)}", *map(url, self.members))
        harness.wait_until(lambda: ask(self.members[0], "GET", self.orders).status == 200, "the node has reconnected")
        self.assert_stored(b"1", b"tea")  # at the thawed node, which has found the first attempt in its socket

    def test_a_write_whose_answers_are_lost_applies_once(self):
        attempts = collections.Counter()

        def lose_answers(write, forward):
            response = forward()
            attempts[write] += 1
            match len(attempts), attempts[write]:
                case 1, 1:  # as if the node froze in the middle of its answer
                    return response._replace(body=response.body[:5])
                case 1, 2:
                    return Response(502, [], b"<h1>Bad Gateway</h1>")
                case 2, 1:
                    ask(self.members[0], "PUT", self.wishes + "&replace=1", "newer")
                    return None
            return response

        self.assert_succeeds(*self.proxies(lose_answers))
        self.assertEqual(len(attempts), 2)
        self.assert_stored(b"1", b"newer")

    def test_an_overloaded_node_gets_the_pause_that_it_asks_for(self):
        times = []

        def shed_first(write, forward):
            times.append(time.monotonic())
            return Response(503, [("Retry-After", 1)], b"OVERLOADED") if len(times) == 1 else forward()

        self.assert_succeeds(*self.proxies(shed_first))
        self.assertGreater(times[1] - times[0], 0.99)

    def test_only_the_refusal_of_a_first_attempt_leaves_no_doubt(self):
        counted = Response(200, [], b'{"value":"1"}')  # so that the next write reuses a connection
        self.assertRegex(self.failure_after(DENIED), "^(?!in doubt).*DENIED")
        self.assertRegex(self.failure_after(counted, None, DENIED), "^in doubt: .*DENIED")
        self.assertRegex(self.failure_after(Response(503, [("Retry-After", 60)], b"too late")), "^in doubt: .*too late")

    def test_siblings_are_merged_and_a_large_sum_is_exact(self):
        for value in ('"jam"\r\n\r\n', "crème,rice"):
            ask(self.members[0], "PUT", self.wishes, value.encode())
        ask(self.members[0], "POST", f"{self.orders}&add={2**53}")
        self.assertIn(f"orders: {2**53 + 1}\n", run(*self.command, url(self.members[1]) + "/").stdout)
        self.assert_stored(b"%d" % (2**53 + 1), '"jam"\r\n\r\n,crème,rice,tea'.encode())


class CompiledExample(Example):
    """Also takes a customer's name, a token and a CA. `build(directory)` lints it and returns its command."""

    orders = f"/v1/atomic/orders/{urllib.parse.quote(CUSTOMER, safe='')}?bucket=shop"
    wishes = f"/v1/kv/wishes/{urllib.parse.quote(CUSTOMER, safe='')}?bucket=shop"

    @classmethod
    def setUpClass(cls):
        cls.command = [*cls.build(cls.enterClassContext(tempfile.TemporaryDirectory())), CUSTOMER]

    def test_a_secured_node(self):
        node = self.lone_node()
        login = self.add_user(node, "shop", "--write", "shop")
        ca = self.root / "ca.pem"
        ca.write_text(self.kvcli(node, "security", "ca").stdout)
        self.assertIn("UNAUTHENTICATED", run(*self.command, f"https://{node.http}", SSL_CERT_FILE=ca).stderr)
        self.assert_succeeds(f"https://{node.http}", SSL_CERT_FILE=ca, STARLING_TOKEN=login.token)

    def test_the_guide_shows_the_output(self):
        self.assertRegex((DOCS / "develop/go-and-java.md").read_text(), rf"\$ .*{self.source.name} .*\n{OUTPUT}")


@unittest.skipUnless(shutil.which("go"), "Go is not installed")
class Go(CompiledExample, secured.SecuredTest):
    source = EXAMPLES / "failover.go"

    @classmethod
    def build(cls, directory):
        run_silently("gofmt", "-s", "-d", cls.source)
        run_silently("go", "vet", cls.source)
        run_silently("go", "build", "-o", directory, cls.source)
        return [f"{directory}/failover"]


@unittest.skipUnless(shutil.which("javac"), "no JDK is installed")
class Java(CompiledExample, secured.SecuredTest):
    source = EXAMPLES / "Failover.java"

    @classmethod
    def build(cls, directory):
        run_silently("javac", "--release", "17", "-Xlint:all", "-Werror", "-d", directory, cls.source)
        return ["java", "-XX:TieredStopAtLevel=1", "-cp", directory, "Failover"]


@unittest.skipUnless(shutil.which("node"), "Node.js is not installed")
class JavaScript(Example, unittest.TestCase):
    command = ["node", "--no-warnings", EXAMPLES / "failover.mjs"]
    orders, wishes = "/v1/atomic/orders?bucket=", "/v1/kv/wishes?bucket="  # the default bucket


if __name__ == "__main__":
    harness.main()

"""Runs one suite against every HTTP client: the manual's examples and the TypeScript package.

Each client is a program that takes URLs, counts the order $ORDER_ID, adds tea to a wish list, and prints OUTPUT. The
table of clients is at the end. A row's base class says which cases apply to it.
"""

import collections
import contextlib
import email.utils
import http.client
import http.server
import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.parse

import harness
import secured
from lab.npm import MODULES, compile_package, tool
from lab.ports import free_block
from lab.programs import SOURCE
from lab.typescript import Bridge
from node_count_test import OWN_HTTP, pid_of

DOCS = SOURCE / "docs"
EXAMPLES = DOCS / "examples"
CUSTOMER = "../Zoë + Bob?a=1&b#100%"
OUTPUT = "orders: 1\nwishes: tea\n"
REDIRECTS = 301, 302, 303, 307, 308

Response = collections.namedtuple("Response", "status headers body")
DENIED = Response(403, [], b"DENIED")
JSON = [("Content-Type", "application/json")]
GATEWAY_SUCCESSES = [Response(200, JSON, b'{"status":"ok","version":"1.2"}'), Response(200, JSON, b"null"),
                     Response(202, JSON, b"{}"), Response(204, [], b""),
                     Response(200, [("Content-Type", "text/html")], b"<h1>Maintenance</h1>")]


def run(*command, cwd=SOURCE, **environment):
    return subprocess.run(command, env={**os.environ, "LC_ALL": "C.UTF-8", "no_proxy": "*", **environment}, cwd=cwd,
                          input="", capture_output=True, encoding="utf-8", errors="replace", timeout=harness.PATIENCE)


def run_silently(*command):
    """Fails if a compiler or linter has anything to say."""
    done = run(*command)
    assert (done.returncode, done.stdout + done.stderr) == (0, ""), f"{command}\n{done.stdout}{done.stderr}"


def ask(address, verb, path, body=None, headers=()):
    with contextlib.closing(http.client.HTTPConnection(address, timeout=harness.PATIENCE)) as connection:
        connection.request(verb, path, body, dict(headers))
        response = connection.getresponse()
        return Response(response.status, response.getheaders(), response.read())


def listing(language, containing=""):
    """Returns a code block of the HTTP guide."""
    blocks = re.findall(rf"(?s)```{language}\n(.*?)```", (DOCS / "develop/http.md").read_text())
    [block] = [block for block in blocks if containing in block]
    return block


class Request(http.server.BaseHTTPRequestHandler):
    """A connection to a gateway. `server.answer(request)` returns each response, or None to hang up."""

    protocol_version = "HTTP/1.1"

    def setup(self):
        super().setup()
        self.upstream = self.server.upstream

    def forward(self):
        return ask(self.upstream, self.command, self.path, self.body, self.headers)

    def do_GET(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        response = self.server.answer(self)
        self.close_connection = response is None
        if response:
            self.send_response_only(response.status)
            for header in {"Content-Length": len(response.body), **dict(response.headers)}.items():
                self.send_header(*header)
            self.end_headers()
            self.wfile.write(response.body)

    do_PUT = do_POST = do_GET

    def handle(self):
        with contextlib.suppress(ConnectionError):  # the client has given up
            super().handle()


def on_writes(answer):
    return lambda request: request.forward() if request.command == "GET" else answer(request)


class GatewayTest(secured.SecuredTest):
    def gateway(self, answer, upstream=None):
        """Starts a gateway, and returns its URL."""
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", next(harness.PORTS)), Request))
        server.answer, server.upstream = answer, upstream
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"


class Client:
    """The cases of every client. `build(directory)` runs once, and returns the client's command."""

    bucket, counter, wish_list = "", "orders", "wishes"
    retries = True
    reads_replies = True
    non_ascii_keys = ["Zoë №7"]

    @classmethod
    def setUpClass(cls):
        cls.command = cls.build(pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())))
        cls.orders = f"/v1/atomic/{urllib.parse.quote(cls.counter, safe='')}?bucket={cls.bucket}"
        cls.wishes = f"/v1/kv/{urllib.parse.quote(cls.wish_list, safe='')}?bucket={cls.bucket}"

    def setUp(self):
        super().setUp()
        self.members = harness.shared_nodes()
        self.addresses = [node.settings["listen.http"] for node in self.members]
        self.urls = [f"http://{address}" for address in self.addresses]
        self.address = self.addresses[0]
        self.clear()

    def clear(self):
        for path in (self.orders, self.wishes):
            self.assertEqual(ask(self.address, "DELETE", path).status, 200)

    def stored(self):
        return [ask(self.address, "GET", path).body for path in (self.orders, self.wishes)]

    def assert_stored(self, orders, wishes):
        self.assertEqual(self.stored(), [orders, wishes])

    def assert_succeeds(self, *urls, **environment):
        done = run(*self.command, *urls, **environment)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, OUTPUT, ""))

    def assert_reports_the_truth(self, url):
        self.clear()
        done = run(*self.command, url)
        self.assertEqual(done.returncode == 0, self.stored() == [b"1", b"tea"], done.stdout + done.stderr)

    def assert_recovers(self, url):
        """The first write fails. A client that does not retry must say so, and its caller repeats the order."""
        if self.retries:
            self.assert_succeeds(url)
        else:
            self.assertNotEqual(run(*self.command, url, ORDER_ID=self.id()).returncode, 0)
            self.assert_succeeds(url, ORDER_ID=self.id())

    def test_a_redirect_is_not_taken_for_success(self):
        for status, verbs in itertools.product(REDIRECTS, ("GET POST PUT", "PUT")):
            def redirect(request, status=status, verbs=verbs):
                moved = Response(status, [("Location", self.urls[0] + request.path)], b"")
                return moved if request.command in verbs else request.forward()

            with self.subTest(status=status, verbs=verbs):
                self.assert_reports_the_truth(self.gateway(redirect, self.address))

    def test_a_web_page_is_not_taken_for_success(self):
        if not self.reads_replies:
            self.skipTest("the client only prints the reply")
        pages = [Response(200, [("Content-Type", "text/html")], b"<h1>Please sign in</h1>")]
        self.assert_reports_the_truth(self.gateway(
            lambda request: pages.pop() if pages and request.command == "PUT" else request.forward(), self.address))

    def test_a_gateways_own_success_is_not_taken_for_a_nodes(self):
        """The gateway answers one request itself. The client must repeat that request, or fail."""
        if not self.reads_replies:
            self.skipTest("the client only prints the reply")
        for response, verb in itertools.product(GATEWAY_SUCCESSES, ("POST", "GET", "PUT")):
            attempts = []

            def answer_first(request, response=response, verb=verb, attempts=attempts):
                if request.command != verb or request.path == "/v2/members":
                    return request.forward()
                attempts.append(request.path)
                return response if len(attempts) == 1 else request.forward()

            with self.subTest(response=response, verb=verb):
                self.clear()
                done = run(*self.command, self.gateway(answer_first, self.address))
                if done.returncode == 0:
                    self.assertNotEqual(len(attempts), 1, done.stdout)
                    self.assert_stored(b"1", b"tea")
                elif verb != "GET" and not isinstance(self, GeneratedClient):  # which leaves that to its caller
                    self.assertRegex(done.stderr, "(?i)in ?doubt")

    def prefixed_gateway(self):
        """Returns a URL with a path, and a list that collects the requests outside that path."""
        prefix, outside = "/teams/a%20b/kv", []

        def strip_prefix(request):
            if not request.path.startswith(prefix + "/v"):
                outside.append(request.path)
                return Response(404, [], b"no such route")
            request.path = request.path.removeprefix(prefix)
            return request.forward()

        return self.gateway(strip_prefix, self.address) + prefix, outside

    def test_a_path_prefix_is_kept(self):
        url, outside = self.prefixed_gateway()
        for end in ("", "/"):
            with self.subTest(end=end):
                self.clear()
                self.assert_succeeds(url + end)
                self.assert_stored(b"1", b"tea")
                self.assertEqual(outside, [])

    def check_pause(self, status, retry_after):
        """The first write gets this status, and a Retry-After of at least a second."""
        times = []

        def shed_first(request):
            times.append(time.monotonic())
            refusal = Response(status, [("Retry-After", retry_after())], b"slow down")
            return refusal if len(times) == 1 else request.forward()

        self.assert_recovers(self.gateway(on_writes(shed_first), self.address))
        times.append(time.monotonic())  # in case the client has gone around the gateway
        self.assert_stored(b"1", b"tea")
        if self.retries:
            self.assertGreater(times[1] - times[0], 0.99)

    def test_a_429_gets_its_pause(self):
        self.check_pause(429, lambda: 1)

    def test_a_429_gets_its_pause_until_a_date(self):
        self.check_pause(429, lambda: email.utils.formatdate(time.time() + 2, usegmt=True))

    def test_a_503_gets_its_pause(self):
        self.check_pause(503, lambda: 1)

    def test_a_frozen_node_at_a_shared_address_is_passed_over(self):
        port = free_block()
        self.address, own_address = f"127.0.0.1:{port + 2}", f"127.0.0.1:{port + OWN_HTTP + 20}"
        machine = harness.Node(self.root, "db", node__count=3, listen__client=f"127.0.0.1:{port}",
                               listen__peer=f"127.0.0.1:{port + 1}", listen__http=self.address)
        self.nodes.append(machine)
        machine.start("3 of 3 nodes are ready")
        pid, late = pid_of(machine, "db.3"), []
        pinned = [own_address]

        def pin_first(request):
            """Takes the kernel's choice for the first write, whose connection then stays with the frozen node."""
            if not pinned:
                return request.forward()
            request.upstream = pinned.pop()
            late.append(request.forward())
            return late[0]

        with contextlib.ExitStack() as frozen:
            os.kill(pid, signal.SIGSTOP)
            frozen.callback(os.kill, pid, signal.SIGCONT)
            self.assert_recovers(self.gateway(on_writes(pin_first), self.address))
        harness.wait_until(lambda: late, "the thawed node has answered the first attempt")
        harness.wait_until(lambda: ask(own_address, "GET", self.orders).status == 200, "the node has reconnected")
        self.assert_stored(b"1", b"tea")

    def check_keys(self, keys, add):
        """Another language counts each order with `add(key)`, and the client repeats it."""
        for key in keys:
            with self.subTest(key):
                self.clear()
                add(f"{self.id()}:{key}")
                self.assert_succeeds(self.urls[1], ORDER_ID=f"{self.id()}:{key}")
                self.assert_stored(b"1", b"tea")

    def add_in_python(self, key):
        path = self.orders.replace("/v1/", "/v2/") + "&add=1"
        self.assertEqual(ask(self.address, "POST", path, headers={"Idempotency-Key": key.encode()}).status, 200)

    def add_with_the_package(self, key):
        Bridge([self.address], self.bucket).call("atomic.add", self.counter, 1, idempotencyKey=key)

    def special_keys(self):
        return ["sale 1041", "shop/order/17", "ann@example.com", "q83vEjRWeJq+/w==", "100%", *self.non_ascii_keys]

    def test_a_plain_key_is_shared_with_python(self):
        self.check_keys(["order-17"], self.add_in_python)

    def test_a_plain_key_is_shared_with_the_package(self):
        self.check_keys(["order-17"], self.add_with_the_package)

    def test_special_keys_are_shared_with_python(self):
        self.check_keys(self.special_keys(), self.add_in_python)

    def test_special_keys_are_shared_with_the_package(self):
        self.check_keys(self.special_keys(), self.add_with_the_package)


class Example(Client):
    """Further cases for the complete programs in docs/examples."""

    def proxies(self, on_write):
        return [self.gateway(on_writes(on_write), address) for address in self.addresses]

    def failure_after(self, *responses):
        """Returns the program's message when the attempts of its writes get exactly these responses."""
        left = list(responses)
        done = run(*self.command, *self.proxies(lambda _: left.pop(0)))
        self.assertEqual((done.returncode, left), (1, []), done.stderr)
        return done.stderr

    def test_a_dead_node_and_a_frozen_node_are_passed_over(self):
        with contextlib.ExitStack() as frozen:
            self.members[0].freeze()
            frozen.callback(self.members[0].thaw)
            self.assert_succeeds(f"http://127.0.0.1:{next(harness.PORTS)}", *self.urls)
        harness.wait_until(lambda: ask(self.address, "GET", self.orders).status == 200, "the node has reconnected")
        self.assert_stored(b"1", b"tea")  # at the thawed node, which has found the first attempt in its socket

    def test_a_write_whose_answers_are_lost_applies_once(self):
        attempts = collections.Counter()

        def lose_answers(request):
            write, response = request.headers["Idempotency-Key"], request.forward()
            attempts[write] += 1
            match len(attempts), attempts[write]:
                case 1, 1:  # as if the node froze in the middle of its answer
                    return response._replace(body=response.body[:5])
                case 1, 2:
                    return Response(502, [], b"<h1>Bad Gateway</h1>")
                case 2, 1:
                    ask(self.address, "PUT", self.wishes + "&replace=1", "newer")
                    return None
            return response

        self.assert_succeeds(*self.proxies(lose_answers))
        self.assertEqual(len(attempts), 2)
        self.assert_stored(b"1", b"newer")

    def test_only_the_refusal_of_a_first_attempt_leaves_no_doubt(self):
        counted = Response(200, [], b'{"value":"1"}')  # so that the next write reuses a connection
        self.assertRegex(self.failure_after(DENIED), "^(?!in doubt).*DENIED")
        self.assertRegex(self.failure_after(counted, None, DENIED), "^in doubt: .*DENIED")
        self.assertRegex(self.failure_after(Response(503, [("Retry-After", 60)], b"too late")), "^in doubt: .*too late")

    def test_a_redirect_is_reported_with_its_target(self):
        moved = Response(303, [("Location", self.urls[0] + "/moved")], b"")
        self.assertRegex(self.failure_after(moved), f"^in doubt: .*303.*{self.urls[0]}/moved")

    def test_siblings_are_merged_and_a_large_sum_is_exact(self):
        for value in ('"jam"\r\n\r\n', "crème,rice"):
            ask(self.address, "PUT", self.wishes, value.encode())
        ask(self.address, "POST", f"{self.orders}&add={2**53}")
        self.assertIn(f"orders: {2**53 + 1}\n", run(*self.command, self.urls[1] + "/").stdout)
        self.assert_stored(b"%d" % (2**53 + 1), '"jam"\r\n\r\n,crème,rice,tea'.encode())


class CompiledExample(Example):
    """Also takes a customer's name, a token and a CA."""

    bucket, counter, wish_list = "shop", f"orders/{CUSTOMER}", f"wishes/{CUSTOMER}"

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
class Go(CompiledExample, GatewayTest):
    source = EXAMPLES / "failover.go"

    @classmethod
    def build(cls, directory):
        run_silently("gofmt", "-s", "-d", cls.source)
        run_silently("go", "vet", cls.source)
        run_silently("go", "build", "-o", directory, cls.source)
        return [directory / "failover", CUSTOMER]


@unittest.skipUnless(shutil.which("javac"), "no JDK is installed")
class Java(CompiledExample, GatewayTest):
    source = EXAMPLES / "Failover.java"
    non_ascii_keys = []

    @classmethod
    def build(cls, directory):
        run_silently("javac", "--release", "17", "-Xlint:all", "-Werror", "-d", directory, cls.source)
        return ["java", "-XX:TieredStopAtLevel=1", "-cp", directory, "Failover", CUSTOMER]

    def test_a_key_that_java_would_change_is_refused(self):
        self.assertIn("ASCII", run(*self.command, self.urls[0], ORDER_ID="Zoë").stderr)
        self.assertEqual(ask(self.address, "GET", self.orders).status, 404)


class JavaScript(Example, GatewayTest):
    @staticmethod
    def build(_):
        return ["node", "--no-warnings", EXAMPLES / "failover.mjs"]


class LoopOfTheGuide(Client, GatewayTest):
    @staticmethod
    def build(directory):
        code = re.sub(r"(?m)^const nodes = .*", "const nodes = process.argv.slice(2);", listing("js"), count=1)
        assert "db-1" not in code
        (directory / "loop.mjs").write_text(code[:code.rindex("console.log")] + """
            console.error = () => {}; // the loop logs its retries
            console.log("orders:", (await request("POST", "/v2/atomic/orders?add=1", "", process.env.ORDER_ID)).value);
            await request("PUT", "/v2/kv/wishes", "tea");
            console.log("wishes: tea");""")
        return ["node", directory / "loop.mjs"]


class GeneratedClient(Client, GatewayTest):
    retries = False
    non_ascii_keys = []  # its caller sets the header

    @staticmethod
    def build(directory):
        done = run(tool("openapi-ts"), "-i", DOCS / "openapi.json", "-o", "starling", cwd=directory)
        assert done.returncode == 0, done.stdout + done.stderr
        code = listing("ts").replace('"http://localhost:4703"', "process.argv[2]")
        assert "localhost" not in code
        (directory / "shop.ts").write_text(code + """
            import { addToCounter } from "./starling";
            const headers = { "Idempotency-Key": process.env.ORDER_ID ?? randomUUID() };
            addToCounter({ ...options(), path: { key: "orders" }, query: { add: 1 }, headers }).then(async (sum) => {
              const { value } = fromNode(sum, "value");
              await addToCart("wishes", "tea");
              console.log(`orders: ${value}\\nwishes: tea`);
            });""")
        run_silently(tool("tsc"), "--noCheck", "--target", "es2025", "--module", "nodenext",
                     "--typeRoots", MODULES / "@types", directory / "shop.ts")
        return ["node", directory / "shop.js"]


@unittest.skipUnless(shutil.which("curl"), "curl is not installed")
class Curl(Client, GatewayTest):
    reads_replies = False

    @staticmethod
    def build(_):
        function = re.search(r"(?m)^kv\(\) .*", listing("sh", "kv()"))[0]
        return ["bash", "-ec", function + r"""
            exec 2> /dev/null # curl logs its retries
            sum=$(kv -X POST -H "Idempotency-Key: ${ORDER_ID:-$SRANDOM}" "${1%/}/v2/atomic/orders?add=1")
            kv -X PUT -d tea -H "Idempotency-Key: $SRANDOM" "${1%/}/v2/kv/wishes" > /dev/null
            printf 'orders: %s\nwishes: tea\n' "$(cut -d '"' -f 4 <<< "$sum")" """, "bash"]

    def test_the_manuals_recipes_fail_at_a_redirect_or_an_error(self):
        """Transcripts, which have a prompt and show the reply, are exempt."""
        recipes = [recipe for page in sorted(DOCS.rglob("*.md"))
                   for recipe in re.findall(r"(?m)^(?:[^$\n]*\| | *)(curl .*)", page.read_text())]
        self.assertGreater(len(recipes), 10)
        for name in ("photo.jpg", "film.mp4"):
            (self.root / name).write_text("bytes")
        for status in (*REDIRECTS, 429):
            seen = []

            def refuse(request, status=status, seen=seen):
                seen.append(request.path)
                return Response(status, [("Location", self.urls[0] + "/healthz")], b"")

            url = self.gateway(refuse)
            for recipe in recipes:
                with self.subTest(recipe, status=status):
                    command, count = re.subn(r"(https?://)?[\w.-]+:4703", url, recipe)
                    self.assertEqual(count, 1)
                    seen.clear()
                    done = run("bash", "-c", command, cwd=self.root)
                    self.assertTrue(seen, done.stderr)
                    self.assertNotEqual(done.returncode, 0)


class Package(Client, GatewayTest):
    @staticmethod
    def build(_):
        compile_package()
        return ["node", "-e", """
            const db = new (require("starling-kv").Client)(process.argv.slice(1));
            db.atomic.add("orders", 1, { idempotencyKey: process.env.ORDER_ID }).then(async ({ value }) => {
              await db.put("wishes", "tea", { context: (await db.read("wishes")).context });
              console.log(`orders: ${value}\\nwishes: tea`);
            });"""]

    def test_a_large_value_keeps_the_path_prefix(self):
        url, outside = self.prefixed_gateway()
        done = run("node", "-e", """
            const db = new (require("starling-kv").Client)(process.argv[1]);
            db.put("film", "x".repeat(9e6)).then(async () => console.log((await db.get("film")).length));""", url)
        self.assertEqual((done.stdout, outside), ("9000000\n", []), done.stderr)


if __name__ == "__main__":
    harness.main()

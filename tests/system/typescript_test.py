"""The TypeScript package on real nodes: the cases in typescript/, its installation, and its guide."""

import contextlib
import json
import math
import os
import re
import shutil
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone

import harness
import pki
import secured
from every_client_test import starling
from lab.npm import MODULES, compile_package, tool
from lab.ports import free_block
from lab.programs import SOURCE, version
from lab.typescript import Bridge
from node_count_test import HTTP, OWN_HTTP, pid_of
from proxy_test import NGINX
from redis_harness import RespClient

GUIDE = (SOURCE / "docs/develop/typescript.md").read_text()
SHOP = SOURCE / "docs/examples/shop.mjs"


class TypeScript(secured.SecuredTest):
    def setUp(self):
        super().setUp()
        compile_package()

    def node(self, name, *arguments, **settings):
        return super().node(name, *arguments, node__zone=name, listen__redis=f"127.0.0.1:{next(harness.PORTS)}",
                            **settings)

    def execute(self, *words, folder=".", **variables):
        done = subprocess.run(words, cwd=self.root / folder, env={**os.environ, **variables}, capture_output=True,
                              text=True, timeout=600)
        self.assertEqual(done.returncode, 0, f"{words}\n{done.stdout}{done.stderr}")
        return done.stdout

    def run_cases(self, *names, **variables):
        """Each file must also end by itself."""
        nodes = json.dumps([{"address": node.http, "peer": node.peer, "zone": node.name, "pid": node.process.pid}
                            for node in self.nodes])
        for name in names:
            with self.subTest(name):
                file = SOURCE / f"tests/system/typescript/{name}.mjs"
                print(self.execute("node", "--test-reporter=spec", file, NODES=nodes, **variables))

    def test_an_open_cluster(self):
        node = self.cluster(secured=False)[0]
        node.call("bucket.set", "atomic", {"items": "atomic"})
        node.call("bucket.set", "latest", {"conflicts": "latest"})
        self.run_cases("scripted", "calls", "sharing", "faults")

    def test_gateways(self):
        node, port = self.node("node", False).start("ready:"), next(harness.PORTS)
        paths = " ".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        location = re.search(r"```nginx\n(.*?)```", (SOURCE / "docs/develop/http.md").read_text(), re.DOTALL)[1]
        location = re.sub(r"location \S+", "location /store/v1/", location)
        location = re.sub(r"proxy_pass \S+", f"proxy_pass http://{node.http}/;", location)
        (self.root / "nginx.conf").write_text(f"""daemon off; master_process off; pid pid; events {{}}
            http {{ access_log off; {paths} server {{ listen 127.0.0.1:{port}; {location} }} }}""")
        nginx = self.enterContext(subprocess.Popen([NGINX, "-p", self.root, "-c", "nginx.conf", "-e", "stderr"]))
        self.addCleanup(nginx.kill)
        self.run_cases("gateways", "prefix", GATEWAY=f"http://127.0.0.1:{port}/store/v1")

    def test_a_frozen_node_behind_a_shared_address(self):
        self.freeze_at_a_shared_address(has_login=False)

    def test_a_frozen_node_behind_a_shared_address_with_a_login(self):
        self.freeze_at_a_shared_address(has_login=True)

    def freeze_at_a_shared_address(self, has_login):
        port = free_block()
        machine = secured.Node(self.root, "db", node__count=3, listen__client=f"127.0.0.1:{port}",
                               listen__peer=f"127.0.0.1:{port + 1}", listen__http=f"127.0.0.1:{port + HTTP}")
        self.nodes.append(machine)
        machine.install_keys(self.key).configure(key=has_login).start("3 of 3 nodes are ready")
        login = self.add_user(machine, "shop", "--write-all").path if has_login else ""
        self.run_cases("shared-address", FROZEN=str(pid_of(machine, "db.3")), OWN=f"127.0.0.1:{port + OWN_HTTP}",
                       STARLING_LOGIN=login)

    def test_collections(self):
        self.cluster(secured=False)[0].call("bucket.set", "atomic", {"items": "atomic"})
        self.run_cases("collections")

    def test_sort_keys_are_those_of_python(self):
        times = datetime.min, datetime(1969, 12, 31, 23, 59, 59, 999001), datetime(2026, 3, 1, 12), datetime.max
        parts = [-2**63, -10, -1, 0, 42, 2**63 - 1, -math.inf, -2.5, -5e-324, 0.0, 5e-324, 42.0, math.inf,
                 "", "a b!\0", "\ufeffé🐦", b"", b"\xc3", b"\xed\xa0\x80", "é".encode(), bytes(range(256)),
                 *(time.replace(tzinfo=timezone.utc) for time in times)]

        def each(describe, value):
            return list(map(describe, value)) if isinstance(value, tuple) else describe(value)

        (self.root / "sort-keys.json").write_text(json.dumps([
            [starling.sort_key.encode(value).hex(), each(lambda part: type(part).__name__, value),
             each(lambda part: part.hex() if isinstance(part, bytes) else str(part), value)]
            for value in [*parts, (), *((first, second) for first in parts for second in parts)]]))
        self.run_cases("sort-keys")

    def test_the_feed(self):
        node = self.cluster(secured=False)[0]
        node.call("bucket.set", "atomic", {"items": "atomic"})
        node.call("feed.add", "search", {})
        with contextlib.closing(RespClient(int(node.settings["listen.redis"].split(":")[1]))) as redis:
            redis("HSET", "hash", "field", b"\xff")
            redis("RPUSH", "list", "b", "a")
            redis("SADD", "set", "inf")
            redis("ZADD", "zset", "-inf", "low", "1.5", "middle", "inf", "top")
        self.run_cases("feed")

    def test_a_secured_cluster(self):
        node = self.cluster()[0]
        self.kvcli(node, "bucket", "set", "atomic", "--items", "atomic")
        self.add_user(node, "reader", "--read-all")
        self.add_user(node, "narrow", "--read", "allowed")
        pki.Certificate(self.root, "foreign")
        login = self.add_user(node, "shop", "--write-all").path
        self.run_cases("logins", "collections", "calls", "faults", STARLING_LOGIN=login)

    def test_an_operators_certificates(self):
        ca = pki.Certificate(self.root, "ca")
        server = pki.Certificate(self.root, "server", ca, "subjectAltName=IP:127.0.0.1")
        pki.Certificate(self.root, "client", ca, pki.CLIENT, subject="/CN=shop")
        node = self.node("node").configure(certificate=server.file, private_key=server.key, client_ca=ca.file)
        login = self.add_user(node.start("ready:"), "shop", "--write-all").path
        login.write_text(f'certificate = "client.pem"\nprivate_key = "client.key"\nca = """\n{ca.pem}"""\n')
        self.assertEqual(Bridge([node.http], "", login=login).call("put", "k", b"v")["siblings"], 1)

    def test_installation_and_the_guide(self):
        self.assertEqual(json.loads((SOURCE / "package.json").read_text())["version"], version())
        checkout = self.root / "checkout"
        shutil.copytree(SOURCE / "src/typescript", checkout / "src/typescript")
        for name in "package.json", ".gitignore", "LICENSE":
            shutil.copy(SOURCE / name, checkout)
        npm = {"npm_config_prefer_offline": "true", "npm_config_audit": "false", "npm_config_update_notifier": "false"}
        self.execute("sh", "-ec", "git init; git add .; git -c user.name=test -c user.email=test commit -m all;"
                     "npm install; npm pack", folder=checkout, **npm)
        node = self.node("node", False).start("ready:")
        for folder, source in ("tarball", next(checkout.glob("*.tgz"))), ("git", f"git+file://{checkout}"):
            project = self.root / folder
            project.mkdir()
            (project / "package.json").write_text("{}")
            self.execute("npm", "install", source, folder=project, **npm)
            self.assertEqual([path.name for path in project.glob("node_modules/[!.]*")], ["starling-kv"])
            script = f"new (require('starling-kv').Client)('{node.http}').get('k').then(console.log)"
            self.assertEqual(self.execute("node", "-e", script, folder=project), "undefined\n")

        code = "".join(re.findall(r"```ts\n(.*?)```", GUIDE, re.DOTALL)).replace("127.0.0.1:4703", node.http)
        code = re.sub(r"(.*); // => (.*)", r"deepStrictEqual(\1, \2);", code)
        (project / "guide.mts").write_text(f'import {{ deepStrictEqual }} from "node:assert";\n{code}')
        (project / "film.mp4").write_bytes(film := os.urandom(1_500_000))
        self.execute(tool("tsc"), "--strict", "--module", "nodenext", "--lib", "es2025", "--skipDefaultLibCheck",
                     "--typeRoots", MODULES / "@types", "--types", "node", "guide.mts", folder=project)
        self.assertEqual(self.execute("node", "guide.mjs", folder=project), "a1\n09:05 hi\n09:00 hello\n")
        self.assertTrue((project / "copy.mp4").read_bytes() == film)

    def test_the_shop_survives_the_only_node_that_it_was_given(self):
        self.assertTrue(SHOP.read_text() in GUIDE, "the guide's listing differs from shop.mjs")
        node, port = self.cluster(secured=False)[0], str(next(harness.PORTS))
        shop = self.enterContext(subprocess.Popen(["node", SHOP, node.http, port], stdout=subprocess.PIPE))
        self.addCleanup(shop.kill)
        shop.stdout.readline()
        for command, output in re.findall(r"\$ (curl .*)\n(.*\n)", GUIDE):
            self.assertEqual(self.execute("sh", "-c", command.replace("8080", port), no_proxy="*"), output)
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        browser.addheaders = [("Cookie", "session=" + (self.root / "cookies").read_text().split()[-1])]

        def request(method, path, form=""):
            return browser.open(urllib.request.Request(f"http://127.0.0.1:{port}{path}", form.encode(), method=method),
                                timeout=harness.PATIENCE)

        def buy(number):
            if number == 30:
                node.kill()
            json.load(request("POST", "/cart", f"item={number}"))
            return json.load(request("POST", "/orders"))["order"]

        with self.assertRaisesRegex(OSError, "401"):
            request("POST", "/login", "name=ann&password=wrong")
        with request("GET", "/chat") as chat, ThreadPoolExecutor(8) as pool:
            self.assertEqual(sorted(pool.map(buy, range(80))), list(range(2, 82)))
            self.assertEqual(sorted(map(int, json.load(request("DELETE", "/cart", "item=tea")))), list(range(80)))
            json.load(request("POST", "/chat", "message=bye"))
            self.assertIn(b'data: {"user":"ann","message":"bye"}\n', chat)


if __name__ == "__main__":
    harness.main()

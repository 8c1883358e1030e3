"""Runs the recipes of docs/develop/migrating.md against Redis, etcd and a mock of Riak."""

import http.server
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import threading
import urllib.parse
import urllib.request

import redis

import harness
from lab.programs import SOURCE, execute, succeeds
from measure.compare.stores import debian
from secured import KVCLI

BINARY = bytes(range(256)) + b"\r\n\r\n"
LARGE = BINARY * 33_000
SIBLINGS = (b"\r\n--b\r\nContent-Type: text/plain\r\n\r\napples\r\n"
            b"\r\n--b\r\nContent-Type: text/plain\r\nX-Riak-Deleted: true\r\n\r\n"
            b"\r\n--b\r\nContent-Type: image/png\r\n\r\n" + BINARY + b"\r\n--b--\r\n")
RIAK = {"a b/ü": (200, "text/html", b"<p>"), "both": (300, "multipart/mixed; boundary=b", SIBLINGS),
        "deleted": (404, "text/plain", b"not found\n"), "large": (200, "video/mp4", LARGE)}


class Riak(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        key = urllib.parse.unquote(self.path.split("?")[0].split("/")[-1])
        listing = (200, "application/json", json.dumps({"keys": list(RIAK)}).encode())
        code, kind, body = listing if key == "keys" else RIAK[key]
        self.send_response_only(code)
        self.send_header("Content-Type", kind)
        self.end_headers()
        self.wfile.write(body)


class Migrating(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        self.port, self.redis_port, self.http_port = (next(harness.PORTS) for _ in range(3))
        self.old = f"127.0.0.1:{self.port}"
        self.new = self.lone_node(listen__redis=f"127.0.0.1:{self.redis_port}",
                                  listen__http=f"127.0.0.1:{self.http_port}")
        (self.root / "docs").symlink_to(SOURCE / "docs")

    def serve(self, name: str, package: str, *flags: str) -> None:
        if not shutil.which(name) and not shutil.which("apt-get"):
            self.skipTest(f"{name} is not installed")
        path = debian.program(name, package)
        process = subprocess.Popen([path, *flags], cwd=self.root, env=debian.environment(path),
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def follow(self, store: str, exit_code: int = 0) -> subprocess.CompletedProcess[str]:
        page = (SOURCE / "docs/develop/migrating.md").read_text()
        recipe = re.search(rf"(?s)\n## {store}\n.*?```sh\n(.*?)```", page)[1]
        recipe = re.sub(r"old-\w+:\d+", self.old, recipe).replace("python3", sys.executable)
        environment = {**os.environ, "PATH": f"{pathlib.Path(KVCLI).parent}:{os.environ['PATH']}",
                       "STARLING_NODE": self.new.settings["listen.client"]}
        done = subprocess.run(["bash", "-ec", recipe], cwd=self.root, env=environment, capture_output=True, text=True)
        self.assertEqual(done.returncode, exit_code, done.stderr)
        return done

    def test_redis(self) -> None:
        self.serve("redis-server", "redis-server", "--bind", "127.0.0.1", "--port", str(self.port))
        old, new = (redis.Redis("127.0.0.1", port) for port in (self.port, self.redis_port))
        self.wait_until(old.ping, tolerate=redis.ConnectionError)
        values = {BINARY: BINARY, "empty": b"", **{f"n{i}": b"41" for i in range(700)}}
        old.mset(values)
        old.expire("n0", 3600)
        for _ in range(2):
            self.assertEqual(self.follow("Redis").stdout.split(), [str(len(values))])
        self.assertEqual(new.mget(values), list(values.values()))
        self.assertAlmostEqual(new.ttl("n0"), old.ttl("n0"), delta=30)
        self.assertEqual((new.ttl("n1"), new.incr("n1")), (-1, 42))
        old.xadd("stream", {"a": "b"})
        old.set("large", LARGE)
        self.assertCountEqual(re.findall(r'kvcli: key "(\w+)" of', self.follow("Redis", 1).stderr), ["stream", "large"])

    def test_etcd(self) -> None:
        if not shutil.which("etcdctl") or not shutil.which("jq"):
            self.skipTest("etcdctl or jq is not installed")
        self.serve("etcd", "etcd-server", f"--listen-client-urls=http://{self.old}",
                   f"--advertise-client-urls=http://{self.old}",
                   f"--listen-peer-urls=http://127.0.0.1:{next(harness.PORTS)}")
        etcdctl = ("etcdctl", "--endpoints", self.old)
        self.wait_until(lambda: succeeds(*etcdctl, "put", "empty", ""))
        subprocess.run([*etcdctl, "put", "/a/b"], input=BINARY, check=True, capture_output=True)
        execute(*etcdctl, "put", "leader", "me", "--lease", execute(*etcdctl, "lease", "grant", 3600).split()[1])
        self.assertEqual(self.follow("etcd").stdout.split(), ["2"])
        for key, value, revision in (("/a/b", BINARY, 3), ("empty", b"", 2)):
            copy = self.new.call("atomic.get", key, {"bucket": "etcd"})
            self.assertEqual(copy[b"value"], value)
            self.assertGreaterEqual(copy[b"version"], revision)

    def test_riak(self) -> None:
        with http.server.HTTPServer(("127.0.0.1", self.port), Riak) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.assertEqual(self.follow("Riak").stdout.split(), ["3"])
            server.shutdown()
        self.assertCountEqual(self.new.call("kv.get", "both", {"bucket": "carts"})[b"values"], [b"apples\r\n", BINARY])
        for key in ("a b/ü", "large"):
            url = f"http://127.0.0.1:{self.http_port}/v1/kv/{urllib.parse.quote(key, safe='')}?bucket=carts"
            with urllib.request.urlopen(url) as response:
                self.assertTrue((response.status, response.headers["Content-Type"], response.read()) == RIAK[key], key)


if __name__ == "__main__":
    harness.main()

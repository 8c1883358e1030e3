"""A node behind a real nginx with a cache, configured as docs/develop/http.md says, and with slow readers."""

import http.client
import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import unittest

import harness

NGINX = shutil.which("nginx") or shutil.which("/usr/sbin/nginx") or ""
MANUAL = (pathlib.Path(__file__).resolve().parents[2] / "docs/develop/http.md").read_text()


def ask(port: int, verb: str, path: str, body: bytes | None = None, **fields: str) -> tuple[int, bytes]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=harness.PATIENCE)
    try:
        headers = {name.replace("_", "-"): value for name, value in fields.items()}
        connection.request(verb, path, body, {"Host": "kv.example", **headers})
        response = connection.getresponse()
        return response.status, response.read()
    finally:
        connection.close()


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Proxy(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        self.http, self.text = next(harness.PORTS), next(harness.PORTS)
        self.lone_node(listen__http=f"127.0.0.1:{self.http}", listen__text=f"127.0.0.1:{self.text}",
                       http__allowed_hosts="kv.example")

    def nginx(self, location: str) -> int:
        """Starts nginx with a cache that keeps whatever it may, and returns its port."""
        folder, port = pathlib.Path(tempfile.mkdtemp()), next(harness.PORTS)
        self.addCleanup(shutil.rmtree, folder)
        paths = " ".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (folder / "conf").write_text(f"""
            daemon off; master_process off; pid pid; events {{}}
            http {{
                access_log off; {paths}
                proxy_cache_path cache keys_zone=all:1m; proxy_cache all; proxy_cache_valid any 1h;
                server {{ listen 127.0.0.1:{port}; {location.replace("4703", str(self.http))} }}
            }}""")
        process = subprocess.Popen([NGINX, "-p", str(folder), "-c", "conf", "-e", "stderr"])
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.wait_until(lambda: listens(port))
        return port

    def check_writes_and_uploads(self, port: int) -> None:
        self.assertEqual(ask(port, "GET", "/get?key=k")[0], 404)
        for value in "121":
            self.assertEqual(ask(port, "GET", f"/put?key=k&value={value}")[0], 200)
            self.assertEqual(ask(port, "GET", "/get?key=k"), (200, value.encode()))
        upload = json.loads(ask(port, "POST", "/v1/uploads?key=u")[1])["upload"]
        self.assertTrue(upload.startswith("/v1/uploads/"), upload)
        self.assertEqual(ask(port, "PUT", upload, b"bytes")[0], 200)
        self.assertEqual(ask(port, "HEAD", upload)[0], 200)
        self.assertEqual(ask(port, "POST", upload)[0], 200)
        self.assertEqual(ask(port, "GET", "/v1/kv/u"), (200, b"bytes"))
        page = {"Origin": "https://kv.example", "Sec_Fetch_Site": "same-origin"}
        self.assertEqual(ask(port, "POST", "/v1/batch/get", b'["u"]', **page)[0], 200)

    @unittest.skipUnless(NGINX, "nginx is not installed")
    def test_the_documented_configuration(self) -> None:
        port = self.nginx(MANUAL.split("```nginx")[1].split("```")[0])
        self.check_writes_and_uploads(port)
        status, body = ask(port, "GET", "/v1/kv/u", Host="other.example")
        self.assertEqual(status, 421)
        self.assertIn(b"http.allowed_hosts", body)
        self.assertEqual(ask(port, "GET", "/readyz", Host="other.example")[0], 200)

    @unittest.skipUnless(NGINX, "nginx is not installed")
    def test_the_documented_path_prefix_keeps_keys_unchanged(self) -> None:
        whole, start = (block.split("```")[0] for block in MANUAL.split("```nginx\n")[1:])
        port = self.nginx(start + whole.split("\n", 2)[2])
        for key in ("a%2F%2Fb", "a%2F..%2Fb", "a%20%3F%25%2B"):
            self.assertEqual(ask(port, "PUT", f"/kv/v2/kv/{key}?bucket=shop", key.encode())[0], 200)
            self.assertEqual(ask(self.http, "GET", f"/v2/raw/{key}?bucket=shop"), (200, key.encode()))

    @unittest.skipUnless(NGINX, "nginx is not installed")
    def test_the_defaults_of_nginx(self) -> None:
        self.check_writes_and_uploads(self.nginx("location / { proxy_pass http://127.0.0.1:4703; }"))

    def test_the_last_response_of_a_connection_waits_for_a_slow_reader(self) -> None:
        values = {"whole": os.urandom(8_000_000), "chunks": os.urandom(9_000_000)}
        readers = []
        for key, value in values.items():
            self.assertEqual(ask(self.http, "PUT", f"/v1/kv/{key}?timeout=60s", value)[0], 200)
            for port, request in (self.http, f"GET /v1/kv/{key} HTTP/1.0\r\n\r\n"), (self.text, f"GET {key}\n"):
                reader = self.enterContext(socket.create_connection(("127.0.0.1", port), harness.PATIENCE))
                reader.sendall(request.encode())
                reader.shutdown(socket.SHUT_WR)
                readers.append((reader, value))
        harness.elapse(3, "longer than a closing connection waits for the client's goodbye")
        for reader, value in readers:
            with reader.makefile("rb") as response:
                self.assertTrue(response.read().endswith(value))


if __name__ == "__main__":
    harness.main()

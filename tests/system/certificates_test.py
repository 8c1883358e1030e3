"""docs/operate/certificates.md: name constraints, keytool, the operator's authority and client certificates."""

import os
import re
import shutil
import socket
import ssl
import subprocess
import unittest
from pathlib import Path
from typing import Any

import harness
import redis_harness
import secured
from pki import CLIENT, DAY, Certificate, install
from python_test import starling
from security_test import curl, run

PAGE = (Path(__file__).resolve().parents[2] / "docs/operate/certificates.md").read_text()
PRINT_CA, IMPORT_IN_JAVA, TRUST_OWN, USE_CERTIFICATE = re.findall(r"(?s)```sh\n(.*?)```", PAGE)
SERVER = "extendedKeyUsage=serverAuth\nsubjectAltName=DNS:localhost,IP:127.0.0.1,DNS:kv.example.com"
JAVA_CLIENT = """class Get {
  public static void main(String[] urls) throws Exception {
    for (String url : urls) java.net.URI.create(url).toURL().openConnection(java.net.Proxy.NO_PROXY).getInputStream();
  }
}"""


class Case(redis_harness.RedisTest):
    def shell(self, node: secured.Node, script: str) -> str:
        environment = {**os.environ, "PATH": f"{Path(secured.KVCLI).parent}:{os.environ['PATH']}",
                       "STARLING_NODE": node.address, "no_proxy": "*"}
        done = subprocess.run(["bash", "-ec", script.replace("localhost:4703", node.http)], cwd=self.root,
                              env=environment, capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, 0, script + done.stdout + done.stderr)
        return done.stdout

    def served(self, node: secured.Node, ca: str, name: str) -> Any:
        """Returns the certificate that a strict client accepts for `name`."""
        context = ssl.create_default_context(cadata=ca)
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        with secured.TlsClient(node.client, context, name=name) as client:
            return client.socket.getpeercert(True)


class ClusterAuthority(Case):
    def test_it_vouches_for_the_cluster_alone(self) -> None:
        node = self.node("alone", True, http__allowed_hosts="dev,198.51.100.1").start("ready:")
        self.shell(node, PRINT_CA)
        holder = Certificate(self.root, "holder")
        holder.file = holder.key = self.key
        for name, accepted in {"DNS:kv.example.com": True, "DNS:dev": True, "IP:198.51.100.1": True,
                               "IP:10.1.2.3": True, "DNS:example.com": False, "DNS:example.dev": False,
                               "IP:198.51.100.2": False, "IP:2001:db8::1": False}.items():
            leaf = Certificate(self.root, "leaf", holder, f"subjectAltName={name}")
            verdict = run("openssl", "verify", "-CAfile", self.root / "ca.pem", leaf.file, check=False)
            self.assertEqual(verdict.returncode == 0, accepted, name + verdict.stderr)
        self.assertIn("any site", self.kvcli(node, "security", "ca", "--unconstrained").stderr)
        self.assertIn("wildcard", self.kvcli(node, "security", "ca", "--host", "*", code=2).stderr)

    def test_it_accepts_the_next_address_of_a_pod(self) -> None:
        node = self.node("alone", True).start("ready:")
        ca = self.root / "pods.pem"
        ca.write_text(self.kvcli(node, "security", "ca", "--host", "2001:db8:1::/49,203.0.113.0/25").stdout)
        holder = Certificate(self.root, "holder")
        holder.file = holder.key = self.key
        for address, accepted in {"100.127.0.6": True, "100.128.0.1": False, "240.1.2.3": True, "fd00::5": True,
                                  "2001:db8:1::9": True, "2001:db8:1:8000::9": False, "203.0.113.127": True,
                                  "203.0.113.128": False}.items():
            leaf = Certificate(self.root, "leaf", holder, f"subjectAltName=IP:{address}")
            verdict = run("openssl", "verify", "-CAfile", ca, leaf.file, check=False)
            self.assertEqual(verdict.returncode == 0, accepted, address + verdict.stderr)
        self.kvcli(node, "security", "ca", "--host", "10.0.0.0/33", code=2)

    def test_every_members_names_are_served_and_new_ones_break_no_others(self) -> None:
        first = self.node("first", True, http__allowed_hosts="KV.example.com:443").start("ready:")
        earlier = self.kvcli(first, "security", "ca").stdout
        hosts = "kv.example.com,*.lb.example.com,db-2,203.0.113.7,[2001:db8::1],*"
        second = self.node("second", True, http__allowed_hosts=hosts, cluster__seeds=first.peer).start("ready:")
        self.assertIn('no certificate can list "*"', second.log_text())
        for name in ("kv.example.com", "localhost", "starling.cluster"):
            self.served(second, earlier, name)
        self.assertRaisesRegex(ssl.SSLError, "subtree", self.served, second, earlier, "db-2")
        self.wait_until(lambda: "db-2" in self.kvcli(first, "security", "ca").stderr)
        current = self.kvcli(first, "security", "ca").stdout
        for name in ("a.lb.example.com", "db-2", "203.0.113.7", "2001:db8::1", "127.0.0.1"):
            self.served(second, current, name)
        install(self.root / "ca.pem", current)
        run("openssl", "s_client", "-connect", second.http, "-noservername", "-verify_hostname", "db-2",
            "-verify_return_error", "-CAfile", self.root / "ca.pem")
        second.kill()
        self.assertIn(f"names of {second.address} are unknown", self.kvcli(first, "security", "ca").stderr)

    @unittest.skipUnless(shutil.which("javac"), "no JDK is installed")
    def test_java_trusts_every_step_of_a_rotation(self) -> None:
        new = self.new_key("new.key")
        nodes = [self.node(name, True).install_keys(*keys).start("ready:")
                 for name, keys in {"old": [self.key], "both": [self.key, new], "new": [new]}.items()]
        install(self.key, self.key.read_text() + new.read_text())
        self.assertIn("--split", self.kvcli(nodes[1], "security", "ca").stderr)
        install(self.root / "Get.java", JAVA_CLIENT)
        for script in IMPORT_IN_JAVA, IMPORT_IN_JAVA.replace("--unconstrained", ""):
            self.shell(nodes[1], script + "java -Djavax.net.ssl.trustStore=starling.p12 "
                       "-Djavax.net.ssl.trustStorePassword=changeit Get.java "
                       + " ".join(f"https://{node.http}/healthz" for node in nodes))


class OwnAuthority(Case):
    def setUp(self) -> None:
        super().setUp()
        self.company = Certificate(self.root, "company")
        self.issuer = Certificate(self.root, "issuer", self.company)
        self.server = Certificate(self.root, "server", self.issuer, SERVER)
        self.client_ca = self.root / "client-ca.pem"
        install(self.client_ca, self.company.pem)
        self.files = {"certificate": self.server.file, "private_key": self.server.key}
        self.alone = self.node("alone", True, http__allowed_hosts="kv.example.com,proxy.example.com")
        self.alone.configure(client_ca=self.client_ca, **self.files).start("ready:")
        self.login = self.add_user(self.alone, "shop", "--write-all")
        self.shop = Certificate(self.root, "shop", self.issuer, CLIENT)

    def tls(self, certificate: Certificate) -> ssl.SSLContext:
        context = ssl.create_default_context(cadata=self.company.pem)
        context.load_cert_chain(certificate.file, certificate.key)
        return context

    def session(self, certificate: Certificate, token: str | None = None) -> Any:
        """Returns a connection that has read a key."""
        client = self.enterContext(secured.TlsClient(self.alone.client, self.tls(certificate), token, "localhost"))
        client.get("ann")
        return client

    def expect_closed(self, client: harness.Client) -> None:
        self.assertIn(b"UNAUTHENTICATED", client.receive()[2])
        self.assertRaises(ConnectionError, client.receive)

    def test_an_unusable_certificate_never_replaces_a_good_one(self) -> None:
        def served() -> Any:
            return self.served(self.alone, self.company.pem, "kv.example.com")

        def issue(extensions: str = SERVER, **options: Any) -> Certificate:
            return Certificate(self.root, "next", self.issuer, extensions, **options)

        self.assertIn("does not list proxy.example.com", self.alone.log_text())
        shutil.copy(self.server.key, self.root / "next.key")
        for cause, text in {"has expired": issue(valid=(-2 * DAY, -DAY)).chain,
                            "not valid yet": issue(valid=(DAY, 2 * DAY)).chain,
                            "server authentication": issue(SERVER.replace("serverAuth", "clientAuth")).chain,
                            "does not list kv.example.com": issue(SERVER.replace("kv.", "mail.")).chain,
                            "lacks its issuer": issue().pem,
                            "lacks the issuer": issue().pem + self.company.pem}.items():
            install(self.server.file, text)
            self.alone.wait_for(cause)
            self.assertIn(cause, " ".join(self.kvcli(self.alone, "status", code=None).stdout.split()))
            self.assertEqual(served(), self.server.der)
        early = issue(valid=(4, 90 * DAY))
        install(self.server.file, early.chain)
        self.wait_until(lambda: served() == early.der)

        self.alone.stop()
        install(self.server.file, issue(valid=(DAY, 90 * DAY)).chain)
        self.alone.start("ready:").wait_for("clients may refuse")

    def test_login_files_trust_it_and_hold_certificates(self) -> None:
        self.assertIn("milk", self.shell(self.alone, TRUST_OWN + USE_CERTIFICATE))
        self.assertIn("still trusts", self.kvcli(self.alone, "security", "update-login", "shop.login").stdout)
        self.assertEqual(self.run_kvcli("--login", "shop.login", "security", "ca").stdout, self.company.pem)
        create = "security", "certificate-login", "keyed.login", "--certificate", "shop.pem", "--private-key"
        self.assertIn("does not belong", self.kvcli(self.alone, *create, "server.key", code=1).stderr)
        self.kvcli(self.alone, *create, "shop.key")
        (self.root / "in").mkdir()
        install(self.root / "in/app.login", (self.root / "app.login").read_text().replace(str(self.root), ".."))
        get = "-n", self.alone.address, "-b", "carts", "get", "ann"
        for file in ("shop.login", "app.login", "keyed.login", "in/app.login"):
            self.assertEqual(self.run_kvcli("--login", file, *get).stdout, "milk\n")
            with starling.Client(self.alone.address, login=self.root / file, timeout=harness.PATIENCE) as client:
                self.assertEqual(client.bucket("carts")["ann"], b"milk")
        self.run_kvcli("security", "update-login", "--ca", "system", "app.login")
        self.assertIn("refused", self.run_kvcli("--login", "app.login", *get, code=None).stderr)
        self.run_kvcli("--login", "app.login", *get, env={"SSL_CERT_FILE": str(self.company.file)})

    def test_only_a_valid_certificate_of_a_user_logs_in_and_a_token_wins(self) -> None:
        self.assertRaisesRegex(harness.RpcError, "DENIED.*shop", self.session(self.shop).call, "cluster.status")
        self.session(Certificate(self.root, "named", self.issuer, "subjectAltName=DNS:shop", subject="/O=Company"))
        namesake = Certificate(self.root, "namesake", subject="/CN=company")
        faults: list[dict[str, Any]] = [
            {"subject": "/CN=cluster-key"}, {"subject": "/CN=nobody"}, {"subject": "/CN=shop/CN=other"},
            {"valid": (-2 * DAY, -DAY)}, {"extensions": SERVER}, {"issuer": None}, {"issuer": self.shop},
            {"issuer": namesake, "extensions": "authorityKeyIdentifier=none"}]
        for fault in faults:
            with self.subTest(fault):
                fault = {"issuer": self.issuer, "extensions": CLIENT, "subject": "/CN=shop", **fault}
                invalid = Certificate(self.root, "invalid", **fault)
                self.assertRaisesRegex(harness.RpcError, "UNAUTHENTICATED", self.session, invalid)
                self.session(invalid, self.login.token)
        self.alone.wait_for("certificate has expired")
        self.assertRaisesRegex(harness.RpcError, "UNAUTHENTICATED", self.session, self.shop, "wrong")
        other = self.add_user(self.alone, "other")
        self.assertRaisesRegex(harness.RpcError, "DENIED.*other", self.session, self.shop, other.token)

    def test_redis_takes_a_certificate_and_no_port_obeys_another_site(self) -> None:
        def redis(request: bytes) -> bytes:
            plain = socket.create_connection(("127.0.0.1", self.alone.redis), harness.PATIENCE)
            with self.tls(self.shop).wrap_socket(plain, server_hostname="localhost") as connection:
                connection.sendall(request + b"QUIT\r\n")
                return b"".join(iter(lambda: connection.recv(4096), b""))

        redis(b"SET k mine\r\n")
        redis(b"POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET k theirs\r\n")
        self.assertIn(b"mine", redis(b"GET k\r\n"))
        as_shop = "--cacert", self.company.file, "--cert", self.shop.file, "--key", self.shop.key
        url = f"https://{self.alone.http}/v1/kv/ann"
        for header in ("Origin: https://other.example", "Origin: null", "Sec-Fetch-Site: cross-site"):
            self.assertEqual(curl(*as_shop, "-H", header, "-X", "PUT", "-d", "x", url)[0], 403)
        self.assertEqual(curl(*as_shop, url)[0], 404)

    def test_connections_end_with_the_certificate_the_setting_or_the_user(self) -> None:
        lasting, with_token = self.session(self.shop), self.session(self.shop, self.login.token)
        self.assertFalse(lasting.socket.session.has_ticket)
        self.expect_closed(self.wait_until(
            lambda: self.session(Certificate(self.root, "brief", self.issuer, CLIENT, (-DAY, 2), "/CN=shop")),
            tolerate=harness.RpcError))
        install(self.client_ca, "half a file")
        self.alone.wait_for("holds no PEM certificate")
        lasting.get("ann")
        self.alone.configure(**self.files)
        self.expect_closed(lasting)
        with_token.get("ann")
        self.alone.configure(client_ca=self.issuer.file, **self.files)
        again = self.wait_until(lambda: self.session(self.shop), tolerate=harness.RpcError)
        self.kvcli(self.alone, "user", "remove", "shop")
        self.expect_closed(again)

    def test_running_libraries_follow_a_change_of_authority(self) -> None:
        self.shell(self.alone, USE_CERTIFICATE)
        old, login = self.session(self.shop), self.root / "app.login"
        python = self.enterContext(starling.Client(self.alone.address, login=login, timeout=harness.PATIENCE))
        shell = self.enterContext(subprocess.Popen([secured.KVCLI, "-n", self.alone.address, "--login", login, "shell"],
                                                   stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True))
        print("put before 1", file=shell.stdin, flush=True)
        self.wait_until(lambda: "before" in python)
        successor = Certificate(self.root, "successor")
        Certificate(self.root, "shop", successor, CLIENT)
        install(self.client_ca, successor.pem)
        self.expect_closed(old)
        shell.communicate("put after 1\n", harness.PATIENCE)
        self.assertIn("after", python)


if __name__ == "__main__":
    harness.main()

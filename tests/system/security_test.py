"""Secured nodes as third-party software sees them, and the failures that operators of other systems report.

peer_security_test.py has the reports about peers: changed addresses, key rotation, absent nodes, enabling TLS."""

import concurrent.futures
import json
import os
import resource
import shutil
import signal
import socket
import ssl
import stat
import subprocess
import unittest
import unittest.mock

import harness
import secured

YEAR = 365 * 86400
SHIFTED_CLOCK = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
extern "C" int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const int result = syscall(SYS_clock_gettime, clock, now);
  if (clock == CLOCK_REALTIME) now->tv_sec += atol(getenv("CLOCK_SHIFT"));
  return result;
}
extern "C" time_t time(time_t* into) noexcept {
  timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  return into ? *into = now.tv_sec : now.tv_sec;
}
"""


def run(*words, check=True, text=""):
    done = subprocess.run([*map(str, words)], input=text, capture_output=True, text=True, errors="replace",
                          timeout=harness.PATIENCE)
    assert not check or done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
    return done


def curl(*words):
    """Returns the status and the body."""
    body, _, status = run("curl", "-sS", "--noproxy", "*", "-w", "\n%{http_code}", *words).stdout.rpartition("\n")
    return int(status), body


class Security(secured.SecuredTest):
    def admits(self, node, login):
        try:
            node.log_in(login).close()
            return True
        except harness.RpcError as error:
            self.assertEqual(error.name, "NOT_READY" if "no ring yet" in str(error) else "UNAUTHENTICATED")
            return False

    def certificate(self, name, days):
        """Makes an operator's self-signed certificate for 127.0.0.1. Returns its file and the private key's."""
        certificate, key = self.root / f"{name}.crt", self.root / f"{name}.key"
        run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", days, "-subj", f"/CN={name}",
            "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key)
        return certificate, key


class OtherSoftware(Security):
    def test_curl_logs_in_and_stays_in_its_buckets(self):
        node = self.lone_node()
        shop = self.add_user(node, "shop", "--read", "catalog", "--write", "carts")
        trusting, url = ("--cacert", shop.ca_file), f"https://{node.http}"
        bearer = (*trusting, "-H", f"Authorization: Bearer {shop.token}")
        self.assertLess(curl(*bearer, "-d", "milk", f"{url}/v1/kv/ann?bucket=carts")[0], 300)
        self.assertEqual(curl(*trusting, "-u", f"shop:{shop.token}", f"{url}/v1/kv/ann?bucket=carts"), (200, "milk"))
        self.assertEqual(curl(*bearer, f"{url}/v1/kv/ann?bucket=catalog")[0], 404)
        self.assertEqual(curl(*bearer, "-d", "milk", f"{url}/v1/kv/ann?bucket=catalog")[0], 403)
        for path in ("/v1/kv/ann", "/metrics", "/v1/cluster/status"):
            self.assertEqual(curl(*bearer, url + path)[0], 403, path)
            self.assertEqual(curl(*trusting, url + path)[0], 401, path)
        self.assertEqual((curl(*bearer, url)[0], curl(*trusting, url)[0]), (200, 401))
        for path in ("/healthz", "/readyz"):
            self.assertEqual(curl(*trusting, url + path)[0], 200, path)

    def test_a_node_without_a_ring_lets_http_clients_fail_over(self):
        shop = self.add_user(self.lone_node(), "shop", "--write", "carts")
        waiting = self.node("waiting", cluster__init="false").start()
        request = ("--cacert", shop.ca_file, f"https://{waiting.http}/v2/kv/ann?bucket=carts")
        self.assertEqual(curl(*request, "-H", f"Authorization: Bearer {shop.token}")[0], 503)
        self.assertEqual(curl(*request)[0], 401)

    def test_openssl_verifies_strictly_and_gets_tls_1_3_only(self):
        node = self.lone_node()
        shop = self.add_user(node, "shop", "--read", "catalog")
        run("openssl", "verify", "-x509_strict", "-CAfile", shop.ca_file, shop.ca_file)
        for address in (node.address, node.http):
            connect = ("openssl", "s_client", "-connect", address, "-CAfile", shop.ca_file)
            shown = run(*connect, "-x509_strict", "-verify_return_error", "-verify_ip", "127.0.0.1").stdout
            self.assertIn("TLSv1.3", shown)
            self.assertIn("Verify return code: 0", shown)
            self.assertIn("protocol version", run(*connect, "-tls1_2", check=False).stderr)

    def test_python_verifies_the_fixed_name_and_the_address(self):
        node = self.lone_node()
        shop = self.add_user(node, "shop", "--write", "carts")
        for name in ("starling.cluster", "localhost", "127.0.0.1"):
            with node.log_in(shop, name=name) as client:
                client.put(name, "milk", bucket="carts")
        with self.assertRaises(ssl.SSLCertVerificationError):
            node.log_in(shop, name="elsewhere.example")

    def test_plain_against_tls_names_the_cause(self):
        node = self.lone_node()
        status, body = curl(f"http://{node.http}/v1/kv/ann")
        self.assertEqual(status, 400)
        self.assertIn("https", body)
        with node.connect() as client:
            client.socket.sendall(b"\x94\x00\x01\xa4ping\x90")
            self.assertRegex(client.receive()[2].decode(), "UNAUTHENTICATED.*TLS")
        self.assertRegex(self.run_kvcli("-n", node.address, "get", "ann", code=None).stderr, "TLS.*login")

    def test_tls_against_plain_names_the_cause(self):
        node = self.node("open", secured=False).start("ready:")
        self.assertIn("TLS", self.kvcli(node, "get", "ann", code=None).stderr)
        self.assertIn("wrong version number", run("curl", "-sS", f"https://{node.http}/", check=False).stderr)
        node.wait_for("TLS")


class Secrecy(Security):
    def capture(self, nodes):
        """Captures these nodes' ports. Returns a function that ends the capture and returns it."""
        file = self.root / "capture"
        ports = [address.split(":")[1] for node in nodes for address in (node.address, node.peer, node.http)]
        tcpdump = self.enterContext(subprocess.Popen(
            ["tcpdump", "-i", "lo", "--immediate-mode", "-U", "-w", "-", " or ".join(f"port {port}" for port in ports)],
            stdout=self.enterContext(open(file, "wb")), stderr=subprocess.PIPE, text=True))
        self.addCleanup(tcpdump.kill)
        if not any("listening on" in line for line in tcpdump.stderr):
            self.skipTest("tcpdump may not capture")

        def end():
            tcpdump.send_signal(signal.SIGINT)
            tcpdump.wait()
            return file.read_bytes()
        return end

    @unittest.skipUnless(shutil.which("tcpdump"), "tcpdump is not installed")
    def test_a_capture_holds_no_key_value_name_or_token(self):
        words = ["telltale-node", "telltale-key", "telltale-value", "telltale-bucket"]
        for encrypted in (False, True):  # the open cluster shows that the capture would find them
            nodes = [self.node(f"telltale-node{encrypted:d}{i}", encrypted, cluster__init="false") for i in range(3)]
            end = self.capture(nodes)
            credentials = ["-n", nodes[0].address, "--timeout", "30s", *(["--cluster-key", self.key] * encrypted)]
            for node in nodes:
                node.start()
            self.run_kvcli(*credentials, "cluster", "init", *(node.peer for node in nodes))
            for node in nodes:
                node.wait_for("ready:")
            self.run_kvcli(*credentials, "-b", "telltale-bucket", "put", "-w", "all", "telltale-key", "telltale-value")
            if encrypted:
                shop = self.add_user(nodes[0], "telltale-user", "--read", "telltale-bucket")
                words += [shop.user, shop.token]
                self.kvcli(nodes[1], "-b", "telltale-bucket", "get", "telltale-key", login=shop)
                self.assertEqual(curl("--cacert", shop.ca_file, "-H", f"Authorization: Bearer {shop.token}",
                                      f"https://{nodes[2].http}/v1/kv/telltale-key?bucket=telltale-bucket")[0], 200)
            captured = end()
            self.assertGreater(len(captured), 10_000)
            self.assertEqual([word for word in words if word.encode() in captured], [] if encrypted else words)

    def test_no_secret_is_logged_reported_or_readable_by_others(self):
        node = self.lone_node(log__level="debug")
        admin = self.add_user(node, "root", "--role", "admin")
        wrong = admin.token[:-4] + "AAAA"
        with self.assertRaises(harness.RpcError) as refusal:
            secured.TlsClient(node.client, admin.tls, wrong)
        shown = [str(refusal.exception), self.kvcli(node, "put", "--trace", "a", "b", login=admin).stdout,
                 self.kvcli(node, "user", "list").stdout]
        for path in ("/metrics", "/v1/cluster/status", "/v1/cluster/ring", "/v1/node/info", "/v1/node/stats"):
            status, body = curl("--cacert", admin.ca_file, "-u", f":{admin.token}", f"https://{node.http}{path}")
            self.assertEqual(status, 200, path)
            shown.append(body)
        node.stop()
        files = [path for path in (node.directory / "data").rglob("*") if path.is_file()]
        everything = "".join([*shown, node.log_text(), *(path.read_text("latin-1") for path in files)])
        private_key = self.key.read_text().split("PRIVATE KEY-----")[1].split()[0]
        for secret in (admin.token[:-4], private_key):
            self.assertNotIn(secret, everything)
        for path in (self.key, admin.path, node.directory / "data", *files):
            self.assertEqual(stat.S_IMODE(path.stat().st_mode) & 0o077, 0, path)

    def test_a_thousand_connections_without_login_cost_little_and_are_closed(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        node = self.lone_node()
        shop = self.add_user(node, "shop", "--write", "carts")
        before = node.resident_bytes()
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            clients = list(pool.map(lambda _: secured.TlsClient(node.client, shop.tls), range(1000)))
        for client in clients:
            self.enterContext(client)
        grown = node.resident_bytes() - before
        print(f"1,000 connections without a login: {grown / 2**20:.0f} MiB")
        self.assertLess(grown, 64 * 2**20)
        self.kvcli(node, "-b", "carts", "put", "ann", "milk", login=shop)
        silent = self.enterContext(socket.create_connection(node.client, timeout=harness.PATIENCE))
        for connection in (clients[-1].socket, silent):
            while connection.recv(4096):
                pass
        self.assertLess(len(node.log_text().splitlines()), 100)


class Reports(Security):
    def test_nodes_with_clocks_ten_years_wrong_form_a_cluster(self):
        library = self.root / "clock.so"
        run("g++", "-shared", "-fPIC", "-x", "c++", "-o", library, "-", text=SHIFTED_CLOCK)
        nodes = self.cluster()
        shop = self.add_user(nodes[0], "shop", "--write", "carts")
        for node, years in zip(nodes, (10, -10)):
            node.stop()
            with unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(library), CLOCK_SHIFT=str(years * YEAR)):
                node.start("ready:")
        self.assertNotEqual(nodes[0].log_text()[:4], nodes[1].log_text()[:4], "the logs show different years")
        for node in nodes:
            self.kvcli(node, "-b", "carts", "put", "-w", "all", node.name, "milk", login=shop)

    def test_an_operators_certificate_is_served_reloaded_and_warns_before_it_expires(self):
        current = self.root / "current"
        for name, days in (("expiring", 29), ("renewed", 90)):
            (self.root / name).mkdir()
            for made, mounted in zip(self.certificate(name, days), ("tls.crt", "tls.key")):
                shutil.copy(made, self.root / name / mounted)
        current.symlink_to("expiring")
        node = self.node("alone").configure(certificate=current / "tls.crt", private_key=current / "tls.key")
        node.start("ready:").wait_for("expires")
        self.assertIn("expires", self.kvcli(node, "status", code=None).stdout)
        shop = self.add_user(node, "shop", "--write", "carts")

        def serves(name):
            return run("curl", "--cacert", self.root / f"{name}.crt", f"https://{node.http}/healthz",
                       check=False).returncode == 0
        self.assertTrue(serves("expiring"))
        (self.root / "next").symlink_to("renewed")
        (self.root / "next").replace(current)  # as Kubernetes updates a mounted secret
        self.wait_until(lambda: serves("renewed"))
        self.wait_until(lambda: "expires" not in self.kvcli(node, "status", code=None).stdout)

        (current / "tls.crt").write_text("half a file")
        self.wait_until(lambda: "tls.crt" in self.kvcli(node, "status", code=None).stdout)
        self.assertTrue(serves("renewed"))
        self.kvcli(node, "-b", "carts", "put", "ann", "milk", login=shop)
        shop.path.write_text(f'user = "shop"\ntoken = "{shop.token}"\n'
                             f'ca = """\n{(self.root / "renewed.crt").read_text()}"""\n')
        self.assertEqual(self.kvcli(node, "-b", "carts", "get", "ann", login=shop).stdout.strip(), "milk")

    def test_ten_thousand_reconnects_break_no_peer_link(self):
        nodes = self.cluster()
        shop = self.add_user(nodes[0], "shop", "--write", "carts")
        with nodes[1].log_in(shop) as writer, concurrent.futures.ThreadPoolExecutor(64) as pool:
            writer.put("first", "milk", bucket="carts", w="all")
            before = [self.peer_connections(node) for node in nodes]
            logins = [pool.submit(self.admits, nodes[0], shop) for _ in range(10_000)]
            for number, login in enumerate(logins):
                self.assertTrue(login.result())
                if number % 100 == 0:
                    writer.put(f"key{number}", "milk", bucket="carts", w="all")
        for node, connections in zip(nodes, before):
            self.assertLessEqual(connections, self.peer_connections(node))

    def peer_connections(self, node):
        """Returns the address pairs of the connections that the node's peer port has accepted."""
        listed = run("ss", "-Htn", "state", "established", "src", node.peer).stdout
        return {tuple(line.split()[2:]) for line in listed.splitlines()}

    def test_an_isolated_restarted_node_admits_known_users(self):
        nodes = self.cluster()
        shop = self.add_user(nodes[0], "shop", "--write", "carts")
        for node in nodes:
            node.kill()
        nodes[2].start()
        self.wait_until(lambda: self.admits(nodes[2], shop))
        with self.assertRaisesRegex(harness.RpcError, "UNAUTHENTICATED"):
            secured.TlsClient(nodes[2].client, shop.tls, shop.token + "A")

    def test_one_command_reaches_all_nodes_and_later_joiners(self):
        nodes = self.cluster()
        shop = self.add_user(nodes[0], "shop", "--write", "carts")
        nodes.append(self.node("joiner", cluster__seeds=nodes[0].peer).start("ready:"))
        clients = [self.enterContext(node.log_in(shop)) for node in nodes]
        self.kvcli(nodes[1], "user", "remove", "shop")
        for node, client in zip(nodes, clients):
            self.assertIn(b"UNAUTHENTICATED", client.receive()[2])
            self.assertRaises(ConnectionError, client.receive)
            self.assertFalse(self.admits(node, shop))

    def test_the_key_always_admits_and_a_lost_key_is_replaced_with_the_data_intact(self):
        node = self.lone_node()
        admin = self.add_user(node, "root", "--role", "admin")
        shop = self.add_user(node, "shop", "--write", "carts")
        self.kvcli(node, "-b", "carts", "put", "ann", "milk", login=shop)
        self.kvcli(node, "user", "remove", "root")
        self.assertFalse(self.admits(node, admin))
        node.stop()
        replacement = self.new_key("replacement.key")
        node.install_keys(replacement).start("ready:")
        self.assertNotEqual(self.kvcli(node, "user", "list", code=None).returncode, 0)
        users = map(json.loads, self.kvcli(node, "-f", "json", "user", "list", key=replacement).stdout.splitlines())
        self.assertEqual([user["name"] for user in users], ["shop"])
        self.run_kvcli("--cluster-key", replacement, "security", "update-login", shop.path)
        self.assertEqual(self.kvcli(node, "-b", "carts", "get", "ann", login=shop).stdout.strip(), "milk")

    def test_a_missing_file_or_setting_never_turns_security_off(self):
        node = self.lone_node()
        shop = self.add_user(node, "shop", "--write", "carts")
        node.key_file.unlink()
        self.wait_until(lambda: "cluster.key" in self.kvcli(node, "status", code=None).stdout)
        node.configure(key=False).wait_for("security.cluster_key")
        self.assertTrue(self.admits(node, shop))
        self.assertEqual(curl(f"http://{node.http}/v1/kv/ann")[0], 400)
        node.stop()
        for settings in ({"key": True}, {"key": False}, {"key": False, "insecure": True}):
            node.configure(**settings).launch()
            self.assertNotEqual(node.process.wait(harness.PATIENCE), 0, settings)
            self.assertRegex(node.log_text(), "cluster.key")
        node.install_keys(self.key).configure().start("ready:")
        self.assertTrue(self.admits(node, shop))

    def test_a_key_that_the_group_can_read_is_accepted_and_one_that_all_can_read_warns(self):
        node = self.node("alone")
        for mode, warns in ((0o640, False), (0o644, True)):
            node.key_file.chmod(mode)
            node.start("ready:").stop()
            self.assertEqual("chmod" in node.log_text(), warns, node.log_text())


if __name__ == "__main__":
    harness.main()

"""Changing a running node's security settings, and the limits on connections that have not logged in."""

import json
import signal
import socket
import subprocess

import harness
import secured


def read_all(connection):
    return b"".join(iter(lambda: connection.recv(4096), b""))


def ask_text(port, line):
    with socket.create_connection(("127.0.0.1", port), timeout=harness.PATIENCE) as connection:
        connection.sendall(line)
        connection.shutdown(socket.SHUT_WR)
        return read_all(connection)


class Credentials(secured.SecuredTest):
    def reload(self, node, expected, **security):
        """Reconfigures the node, and waits for one more occurrence of `expected` in its log."""
        before = node.log_text().count(expected)
        node.configure(**security)
        self.wait_until(lambda: node.log_text().count(expected) > before)

    def test_a_running_node_goes_from_open_to_secured_and_not_back(self):
        node = self.node("alone", secured=False).start("ready:")
        plain = self.enterContext(node.connect())
        plain.put("ann", "milk")
        self.reload(node, "accepts TLS", insecure=True)
        shop = self.enterContext(node.log_in(self.add_user(node, "shop", "--write-all")))
        plain.put("bob", "tea")
        self.wait_until(lambda: self.status(node)["security"]["plain_clients"] == 1)
        self.assertIn("plain connections are allowed", self.kvcli(node, "status").stdout)

        self.reload(node, "secured with")
        self.assertIn(b"UNAUTHENTICATED", read_all(plain.socket))
        shop.put("eve", "jam")
        self.reload(node, "nothing is changed", key=False, insecure=True)
        self.assertEqual(self.status(node)["security"]["mode"], "secured")
        self.reload(node, "this node was secured", insecure=True)
        self.assertIn("this node was secured", self.status(node)["problems"][0]["what"])

    def test_the_status_counts_plain_connections_that_are_over_at_once(self):
        node = self.node("alone").configure(insecure=True).start("ready:")
        for _ in range(3):
            with node.connect() as client:
                client.call("ping")
        self.wait_until(lambda: self.status(node)["security"]["plain_clients"] == 3)

    def test_every_status_names_a_member_that_would_not_start_again(self):
        first, second = self.cluster(2)
        second.key_file.write_text("half a file")
        self.wait_until(lambda: str(second.key_file) in json.dumps(self.status(first)["problems"]))

    def test_a_write_in_flight_is_answered_before_its_plain_connection_closes(self):
        nodes = self.cluster(secured=False)
        for node in nodes:
            self.reload(node, "accepts TLS", insecure=True)
        plain = self.enterContext(nodes[0].connect())
        plain.put("first", "milk", w="all")
        nodes[1].process.send_signal(signal.SIGSTOP)
        self.addCleanup(nodes[1].process.send_signal, signal.SIGCONT)
        plain.socket.sendall(b"\x94\x00\x63\xa6kv.put\x93\xa1k\xa1v\x81\xa1w\xa3all")
        with nodes[0].connect() as other:
            self.wait_until(lambda: other.call("node.stats")[b"client_requests_in_flight"] > 1)
        self.reload(nodes[0], "secured with")
        nodes[1].process.send_signal(signal.SIGCONT)
        self.assertEqual(plain.receive()[1:3], [0x63, None])

    def test_a_reload_that_names_an_unusable_file_changes_nothing(self):
        node = self.node("alone").start("ready:")
        for name in ("a", "b"):
            subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", f"/CN={name}", "-out",
                            f"{name}.crt", "-keyout", f"{name}.key"], cwd=self.root, check=True, capture_output=True)
        self.reload(node, "b.key", insecure=True, certificate=self.root / "a.crt", private_key=self.root / "b.key")
        self.reload(node, "missing.key", key=False, insecure=True, cluster_key=self.root / "missing.key")
        self.reload(node, "nowhere", insecure=True, audit_log=self.root / "nowhere" / "audit.log")
        self.assertEqual(node.log_text().count("nothing is changed"), 3)
        self.assertEqual(self.status(node)["security"]["mode"], "secured")

    def test_the_mark_survives_a_conversion_and_deleting_it_opens_the_node(self):
        node = self.node("alone").start("ready:")
        self.kvcli(node, "put", "ann", "milk")
        node.stop()
        node.configure(key=False)
        engine = "log" if (node.directory / "data" / "starling.db").exists() else "sqlite"
        subprocess.run([*node.command(), "--convert-storage", engine], check=True, capture_output=True)
        refused = subprocess.run(node.command(), capture_output=True, text=True, timeout=harness.PATIENCE)
        mark = node.directory / "data" / "starling.secured"
        self.assertIn(f"delete {mark}", refused.stderr)
        mark.unlink()
        node.start("ready:")
        self.assertEqual(self.run_kvcli("-n", node.address, "get", "ann").stdout.strip(), "milk")

    def test_withdrawing_a_key_closes_the_connections_that_logged_in_with_it(self):
        node = self.node("alone").start("ready:")
        with subprocess.Popen([secured.KVCLI, "-n", node.address, "--cluster-key", self.key, "shell"],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True) as shell:
            shell.stdin.write("user add probe --read-all -o " + str(self.root / "probe.login") + "\n")
            shell.stdin.flush()
            node.wait_for('"event":"succeeded"')
            node.install_keys(self.new_key("new.key")).wait_for('"event":"logged_out","user":"cluster-key"')

    def test_the_text_port_is_off_until_it_has_a_user(self):
        port = next(harness.PORTS)
        node = self.node("alone", listen__text=f"127.0.0.1:{port}").start("ready:")
        self.assertIn("is off", node.log_text())
        self.assertRaises(ConnectionRefusedError, ask_text, port, b"GET ann\n")
        self.add_user(node, "scripts", "--read-all")
        self.kvcli(node, "put", "ann", "milk")
        self.reload(node, "serves plain sockets", text_user="scripts")
        self.assertEqual(ask_text(port, b"GET ann\n"), b"milk")
        self.assertIn(b"DENIED", ask_text(port, b"PUT ann tea"))
        self.reload(node, "security.text_user is now unset")
        self.assertRaises(ConnectionRefusedError, ask_text, port, b"GET ann\n")

    def test_the_audit_log_is_json_and_is_reopened(self):
        audit = self.root / "audit.log"
        node = self.node("alone", log__format="json").start("ready:")
        shop = self.add_user(node, "shop", "--read", "catalog")
        entries = [json.loads(line).get("audit", {}) for line in node.log_text().splitlines()]
        self.assertIn("user.add", [entry.get("method") for entry in entries])
        self.reload(node, "security.audit_log is now", audit_log=audit)
        audit.rename(self.root / "audit.log.1")
        self.reload(node, "nothing has changed", audit_log=audit)
        with node.log_in(shop) as client:
            self.assertRaisesRegex(harness.RpcError, "DENIED", client.put, "ann", "milk", bucket="carts")
        entry = json.loads(audit.read_text().splitlines()[-1])
        self.assertEqual((entry["event"], entry["user"], entry["subject"]), ("denied", "shop", "carts"))
        self.assertEqual(audit.stat().st_mode & 0o777, 0o600)

    def limited_node(self):
        """Returns a node with descriptors for 192 clients, and a login."""
        node = self.node("alone")
        node.wrapper = ["prlimit", "--nofile=256"]
        return node.start("ready:"), self.add_user(node, "shop", "--write-all", "--role", "monitor")

    def test_connections_without_a_login_lock_nobody_out(self):
        node, shop = self.limited_node()
        early = self.enterContext(node.log_in(shop))
        for _ in range(400):
            self.enterContext(socket.create_connection(node.client))
        with node.log_in(shop) as late:
            late.put("ann", "milk")
        early.put("bob", "tea")
        self.assertIn(node.refusals(shop, "client_evicted"), range(200, 300))
        self.assertLess(node.log_text().count("cut off"), 30)

    def test_a_user_who_leaks_connections_reads_why_and_locks_nobody_out(self):
        node, shop = self.limited_node()
        with self.assertRaisesRegex(harness.RpcError, "OVERLOADED user shop .* connections"):
            for _ in range(256):
                self.enterContext(node.log_in(shop))
        self.enterContext(node.log_in(self.add_user(node, "blog", "--write-all"))).put("ann", "milk")
        ops = self.add_user(node, "ops", "--role", "admin")
        self.assertIn("user shop was refused", str(self.status(node, login=ops)["warnings"]))

    def test_a_tls_client_beyond_the_limit_can_read_why(self):
        node, shop = self.limited_node()
        self.reload(node, "listen.insecure is now", insecure=True)  # only clients without a user can fill a node
        for _ in range(192):
            self.enterContext(socket.create_connection(node.client))
        with secured.TlsClient(node.client, shop.tls) as client:
            self.assertIn(b"OVERLOADED", client.receive()[2])


if __name__ == "__main__":
    harness.main()

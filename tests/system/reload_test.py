"""SIGHUP: a node that runs takes over what has changed in its configuration, and opens its log anew."""

import os
import pty
import signal

import harness


class ConfiguredNode(harness.Node):
    """With a configuration file, which flags complete."""

    def configure(self, text):
        self.config = self.directory / "kvnode.toml"
        self.config.write_text(text)

    def hang_up(self, words):
        """What the node says of it, up to these words."""
        before = len(self.log_text())
        self.process.send_signal(signal.SIGHUP)
        harness.wait_until(lambda: words in self.log_text()[before:],
                           lambda: f"'{words}' is said: {self.log_text()[before:]}", every=0.02)
        return self.log_text()[before:]


class Reload(harness.SystemTest):
    def configured(self, text):
        node = ConfiguredNode(self.root, "configured", **harness.UNHURRIED)
        self.nodes.append(node)
        node.configure(text)
        return node.start("ready:")

    def test_what_can_be_changed_while_it_runs_is_and_the_rest_is_named(self):
        node = self.configured("[quorum]\nread = 'quorum'\n")
        with node.connect() as client:
            client.put("k", "v")
            self.assertEqual(client.value("k"), b"v")
            node.configure("[quorum]\nread = 5\n[node]\nzone = 'b'\n[log]\nformat = 'json'\n")
            said = node.hang_up("log.format")
            self.assertIn('quorum.read is now \\"5\\"; it was \\"quorum\\"', said)
            self.assertIn('node.zone = \\"b\\" needs a restart', said)
            with self.assertRaises(harness.RpcError):
                client.get("k")  # of a cluster of one

            node.configure("[quorum]\nread = 'one'\n[node]\nzone = 'b'\n")
            said = node.hang_up("log.format")
            self.assertIn('quorum.read is now "one"; it was "5"', said)
            self.assertIn('node.zone = "b" needs a restart', said)
            self.assertEqual(client.value("k"), b"v")

    def test_a_wrong_configuration_is_refused_in_words_and_changes_nothing(self):
        node = self.configured("")
        node.configure("[log]\nlevel = 'error'\n[quorum]\ntimeout = '2 secs'\n")
        self.assertIn("nothing is changed", node.hang_up('write "2s"'))
        node.configure("")
        node.hang_up("nothing has changed")
        with node.connect() as client:
            self.assertEqual(client.call("ping"), b"pong")

    def test_a_log_that_was_moved_away_is_opened_anew(self):
        node = self.configured("")
        old = node.log.rename(node.log.with_suffix(".1"))
        node.log_start = 0
        node.hang_up("the configuration has been read again")
        self.assertNotIn("the configuration has been read again", old.read_text())
        files = [os.readlink(f"/proc/{node.process.pid}/fd/{number}") for number in (1, 2)]
        self.assertEqual(files, [str(node.log)] * 2)

    def test_a_node_at_a_terminal_ends_with_it(self):
        node = self.node("at_terminal")
        pid, terminal = pty.fork()
        if pid == 0:
            node.exec()
        said = b""
        while b"ready:" not in said:
            said += os.read(terminal, 4096)
        os.close(terminal)
        try:
            self.wait_until(lambda: os.waitpid(pid, os.WNOHANG)[0] == pid, "it ends with its terminal", every=0.05)
        except AssertionError:
            os.kill(pid, signal.SIGKILL)
            os.waitpid(pid, 0)
            raise


if __name__ == "__main__":
    harness.main()

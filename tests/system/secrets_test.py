"""Keys and logins come from a secret store as well as from files, and no message shows them."""

import base64
import os
import pathlib
import re
import subprocess
import sys

import harness
import secured

PYTHON_PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "src/python"


def pasted_forms(text: str) -> list[str]:
    return [text, " ".join(text.split()), text.replace("\n", "\\n"), f"'{text}'",
            base64.b64encode(text.encode()).decode()]


class Secrets(secured.SecuredTest):
    def assert_hidden(self, output: str, text: str) -> None:
        """Checks that the output has no part of a key or token in the text, nor of the text in base64."""
        secret = re.split("BEGIN PRIVATE KEY|starling-private-key:|token = ", text)[1]
        runs = [re.findall(r"[\w+/-]{40,}", secret)[0], base64.b64encode(text.encode()).decode()]
        self.assertEqual([run[at:at + 24] for run in runs for at in range(0, len(run) - 24, 8)
                          if run[at:at + 24] in output], [])

    def test_variables_hold_the_content(self) -> None:
        text = self.key.read_text()
        node = self.node("node", secured=False)
        node.launch(KVNODE_SECURITY_CLUSTER_KEY=text)
        node.wait_for("ready:")
        self.run_kvcli("-n", node.address, "status", code=7)
        login = self.add_user(node, "ann", "--role", "admin").path.read_text()
        for name, content in ("STARLING_CLUSTER_KEY", text), ("STARLING_LOGIN", login):
            for form in pasted_forms(content):
                self.run_kvcli("-n", node.address, "put", "k", "v", "--replace", env={name: form})
        for form in pasted_forms(login):
            program = f"import starling; assert starling.Client({node.address!r}).get('k') == b'v'"
            subprocess.run([sys.executable, "-Bc", program], check=True,
                           env={**os.environ, "STARLING_LOGIN": form, "PYTHONPATH": str(PYTHON_PACKAGE)})
        self.assert_hidden(node.log_text(), text)

    def test_a_backup_key_works_on_one_line(self) -> None:
        node = self.node("node", secured=False).start("ready:")
        self.run_kvcli("backup", "keygen", "b.key")
        private, public = ((self.root / name).read_text() for name in ("b.key", "b.key.pub"))
        for number, (one, other) in enumerate(zip(pasted_forms(public), pasted_forms(private))):
            self.run_kvcli("-n", node.address, "export", f"{number}.jsonl", env={"STARLING_ENCRYPT_TO": one})
            said = self.run_kvcli("backup", "verify", f"{number}.jsonl", env={"STARLING_DECRYPT_WITH": other}).stderr
            self.assertIn("whole and sound", said)

    def test_a_secret_in_the_wrong_place_is_not_shown(self) -> None:
        self.run_kvcli("backup", "keygen", "b.key")
        for text in self.key.read_text(), (self.root / "b.key").read_text():
            for form in pasted_forms(text):
                for words in (["--login", form, "status"], ["--cluster-key", form[:-40], "status"], ["status", form],
                              ["backup", "verify", form], ["get", "k", f"--decrypt-with={form}"], ["import", form]):
                    done = self.run_kvcli("-n", f"127.0.0.1:{next(harness.PORTS)}", *words, code=None)
                    self.assertNotEqual(done.returncode, 0)
                    self.assert_hidden(done.stdout + done.stderr, text)
                for words in (["--security.cluster_key", form, "--print-config"], ["--cluster-key", form], [form],
                              ["--security.cluster_key", form[:-40], "--node.data_dir", "data"],
                              ["--security.cluster_key", form[:-40], "--print-config"]):
                    done = subprocess.run([os.path.abspath(harness.KVNODE), *words], cwd=self.root, text=True,
                                          capture_output=True, timeout=harness.PATIENCE)
                    self.assert_hidden(done.stdout + done.stderr, text)
                if text == self.key.read_text():
                    self.assertEqual(done.returncode, 2, "a truncated key passes for a valid configuration")

    def test_a_misplaced_redis_password_is_not_shown(self) -> None:
        address = f"127.0.0.1:{next(harness.PORTS)}"
        for word in "--password=hunter2", f"--url=redis://:hunter2@{address}", f"redis://ann:hunter2@{address}":
            self.assertNotIn("hunter2", self.run_kvcli("import-redis", f"redis://{address}", word, code=2).stderr)


if __name__ == "__main__":
    harness.main()

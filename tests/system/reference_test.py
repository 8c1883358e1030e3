"""Compares the generated reference pages with the built programs, and runs the examples of kvcli's help."""

import pathlib
import re
import shlex
import subprocess
import urllib.request

import harness
import secured

SOURCE = pathlib.Path(__file__).resolve().parents[2]
PAGES = SOURCE / "docs/reference"
# These need other nodes, a Redis server or an upload. Here they may fail, but not with a usage error.
MAY_FAIL = re.compile(r"cluster (init|can-stop|plan|join|leave|remove|replace|replicas|abort|recover)|import-redis"
                      r"|uploads abort|link (?!list)")


class Pages(secured.SecuredTest):
    def test_commands_and_settings_are_current(self):
        subprocess.run([SOURCE / "tools/generate", "--programs", "--check"], check=True)

    def test_metrics_have_the_documented_types_labels_and_help(self):
        node, *_ = self.cluster()
        login = self.add_user(node, "monitor", "--role", "monitor", "--expires", "1h")
        self.kvcli(node, "feed", "add", "search")
        self.kvcli(node, "-w", "all", "put", "key", "value")
        request = urllib.request.Request(f"https://{node.http}/metrics",
                                         headers={"Authorization": f"Bearer {login.token}"})
        with urllib.request.urlopen(request, context=login.tls, timeout=harness.PATIENCE) as response:
            metrics = re.findall(r"# HELP (\w+) (.*)\n# TYPE \w+ (\w+)\n(.*)", response.read().decode())
        self.assertGreater(len(metrics), 40)
        page = (PAGES / "metrics.md").read_text()
        for name, meaning, kind, sample in metrics:
            labels = ", ".join(f"`{label}`" for label in re.findall(r'(\w+)="', sample) if label != "le")
            row = f"| `{name}` | {kind} | {labels} | {meaning}"
            self.assertTrue(row in page, f"metrics.md lacks {row}")


class Examples(secured.SecuredTest):
    def prepare_examples(self, node):
        """Creates the files and keys that the examples name."""
        (self.root / "film.mp4").write_text("film")
        (self.root / "nightly-report").symlink_to("/bin/true")
        self.new_key("new.key")
        self.kvcli(node, "user", "add", "east", "--role", "link", "-o", "west.login")
        subprocess.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=app -keyout app.key -out app.pem".split(),
                       cwd=self.root, capture_output=True, check=True)
        (self.root / "ca.pem").symlink_to("app.pem")
        for command in ("mput greeting hello film old cart:ann milk user:1 ann user:2 bob", "atomic add visits",
                        "bucket set bookings --items atomic"):
            self.kvcli(node, *command.split())

    def test_examples_run(self):
        node, = self.cluster(1)
        self.prepare_examples(node)
        examples = "".join(re.findall(r"(?s)```bash\n(.*?)```", (PAGES / "kvcli.md").read_text()))
        examples = examples.replace("reconcile node1 node2 node3", "reconcile $MEMBER")
        # No example may reach beyond this test's own node and ports.
        examples = re.sub(r"10\.0\.0\.\d+:\d+|\bnode\d", lambda _: f"127.0.0.1:{next(harness.PORTS)}", examples)
        examples = examples.replace("$MEMBER", node.name)
        examples = examples.replace("init cluster.key", "init other.key").replace("$UPLOAD_ID", "0" * 32).splitlines()
        self.assertGreater(len(examples), 70)
        # Examples that create something go first, and those that remove or invalidate something last.
        examples.sort(key=lambda line: bool(re.search(" (delete|update-login) ", line))
                      - bool(re.search(" (put|add|keygen) ", line)))
        environment = {"STARLING_NODE": node.address, "STARLING_CLUSTER_KEY": str(self.key)}
        for example in examples:
            with self.subTest(example):
                if "backup decrypt" in example:
                    self.kvcli(node, "export", "friday.encrypted", "--encrypt-to", "backup.key.pub")
                may_fail = MAY_FAIL.search(example)
                done = self.run_kvcli("--timeout", "300ms" if may_fail else "30s", *shlex.split(example)[1:],
                                      env=environment, code=None)
                self.assertIn(done.returncode, (0, 1, 3, 5, 6, 7) if may_fail else (0,), done.stderr)


if __name__ == "__main__":
    harness.main()

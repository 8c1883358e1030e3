"""Runs the manual's kvcli examples as written, compares their output, and validates its configuration examples."""

import json
import os
import pathlib
import re
import shutil
import subprocess
import unittest

import harness

SOURCE = pathlib.Path(__file__).resolve().parents[2]
KVCLI = pathlib.Path(os.environ.get("KVCLI", SOURCE / "build/tools/kvcli")).resolve()

# Ids, dates, addresses, sizes, ages and ring numbers differ from run to run.
VARYING = re.compile(r"\b([0-9a-f]{16}|[\d-]{10} [\d:]{8}|127\.0\.0\.1:\d+|[\d.]+ ([kMGT]?B|m?s|min)|ring \d+)\b")
PROGRESS = re.compile(r"\d+ %, |\d+ of \d+ partitions, ")


def normalized(lines: list[str]) -> str:
    """Joins the lines of an output, without progress reports, alignment and varying values."""
    return "".join(" ".join(VARYING.sub("#", line).split()) + "\n" for line in lines if not PROGRESS.match(line))


def examples(page: str, heading: str = "") -> list[tuple[str, str]]:
    """Returns the language and text of the shell examples of a page, or of one section. Fails if there are none."""
    text = (SOURCE / page).read_text()
    if heading:
        text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    found = re.findall(r"(?s)```(sh|console|crontab)\n(.*?)```", text)
    assert found, f"{page} has no example {heading}"
    return found


class Manual(harness.SystemTest):
    def setUp(self) -> None:
        super().setUp()
        self.environment = {**os.environ, "PATH": f"{KVCLI.parent}:{SOURCE}/configs/container/bin:{os.environ['PATH']}"}
        self.actual = {}  # an address or path of the manual → that of this test

    def blocks(self, page: str, language: str) -> list[str]:
        """Returns the page's code blocks in one language. Fails if there are none."""
        found = re.findall(rf"(?s)```{language}\n(.*?)```", (SOURCE / page).read_text())
        self.assertTrue(found, f"{page} has no {language} block")
        return found

    def commands(self, page: str) -> list[str]:
        """Returns the page's kvcli commands, without any program that follows after &&."""
        found = re.findall(r"(?m)^(?:\$ )?(kvcli .*?)(?: && .*)?$", "".join(text for _, text in examples(page)))
        self.assertTrue(found, f"{page} has no kvcli command")
        return found

    def localized(self, text: str) -> str:
        for shown, actual in self.actual.items():
            text = text.replace(shown, actual)
        return text

    def shell(self, node: harness.Node, command: str, exit_codes: tuple[int, ...] = (0,),
              stderr: int = subprocess.PIPE) -> list[str]:
        """Runs a command against the node and returns its output lines."""
        environment = {**self.environment, "STARLING_NODE": node.settings["listen.client"]}
        done = subprocess.run(["bash", "-ec", self.localized(command)], cwd=self.root, env=environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr, timeout=harness.PATIENCE)
        self.assertIn(done.returncode, exit_codes, f"{command}\n{done.stdout}{done.stderr or ''}")
        return done.stdout.splitlines()

    def check_step(self, node: harness.Node, command: str, *shown: str) -> list[str]:
        """Runs one command of a console block and compares its output, in which `...` stands for anything."""
        if variable := re.fullmatch(r"export (\w+)=(\S+)", command):
            self.environment[variable[1]] = variable[2]
        exit_code = re.search(r"#.*exit code (\d+)", command)
        output = self.shell(node, command, (int(exit_code[1]) if exit_code else 0,), stderr=subprocess.STDOUT)
        parts = re.split(r"(?m)^\.\.\.\n|\.\.\.", normalized([self.localized(line) for line in shown]))
        self.assertRegex(normalized(output), rf"(?s)\A{'.*'.join(map(re.escape, parts))}\Z", command)
        return output

    def follow(self, node: harness.Node, blocks: list[tuple[str, str]]) -> list[str]:
        """Runs examples in their order, and returns all output lines."""
        output = []
        for language, text in blocks:
            if language == "console":
                for step in re.split(r"(?m)^\$ ", text)[1:]:
                    output += self.check_step(node, *step.splitlines())
            else:
                output += self.shell(node, text.split(maxsplit=5)[5] if language == "crontab" else text)
        return output

    def eventually(self, node: harness.Node, blocks: list[tuple[str, str]]) -> None:
        """Repeats examples that are safe to repeat, until the cluster has reached the state that they show."""
        self.wait_until(lambda: self.follow(node, blocks), "the example holds", tolerate=AssertionError)

    def store_carts(self, node: harness.Node) -> None:
        """Writes the 1,000 keys that the operator's guides assume."""
        carts = [{"bucket": "carts", "key": f"user{number}", "value": "milk"} for number in range(1000)]
        (self.root / "carts.json").write_text(json.dumps(carts))
        self.shell(node, "kvcli import carts.json")

    @unittest.skipUnless(shutil.which("curl"), "curl is not installed")
    def test_the_readme_example_prints_what_it_shows(self) -> None:
        http = f"127.0.0.1:{next(harness.PORTS)}"
        node = self.lone_node(listen__http=http)
        session, = self.blocks("README.md", "console")
        for step in re.split(r"(?m)^\$ ", session)[1:]:
            command, *output = step.splitlines()
            exit_codes = (4,) if "exit code 4" in command else (0,)
            self.assertEqual(self.shell(node, command.replace("localhost:4703", http), exit_codes), output, command)

    def test_operator_commands_succeed(self) -> None:
        node, film = self.lone_node(), os.urandom(100_000)
        (self.root / "film.mp4").write_bytes(film)
        pages = ("docs/reference/kvcli.md", "docs/reference/performance.md")
        for command in (command for page in pages for command in self.commands(page)):
            self.shell(node, command)
        self.assertEqual((self.root / "copy.mp4").read_bytes(), film)

    def test_membership_commands_are_valid_usage(self) -> None:
        # These are alternatives, whose effects change_commands_test.py tests. A usage error exits with 2.
        node = self.lone_node()
        for page in ("nodes", "recovery", "upgrading"):
            for command in self.commands(f"docs/operate/{page}.md"):
                self.shell(node, command, exit_codes=(0, 1, 3, 7))

    def test_a_cluster_is_monitored_grown_and_shrunk_as_shown(self) -> None:
        node, page = self.cluster()[0], "docs/operate/nodes.md"
        self.store_carts(node)
        self.eventually(node, examples("docs/operate/monitoring.md"))
        self.follow(node, examples(page, "Stopping a node")[:1])
        self.node("node4", cluster__seeds=node.peer, cluster__join="manual").start()
        self.eventually(node, [("sh", "kvcli cluster join node4 --dry-run")])
        self.follow(node, examples(page, "Adding a node") + examples(page, "Removing a node")[:1])

    def test_a_cluster_recovers_as_shown(self) -> None:
        page = "docs/operate/recovery.md"
        node, second, third = self.cluster(gossip__probe_period="500ms", gossip__probe_timeout="200ms")
        self.eventually(node, examples(page, "Full disks"))
        third.kill()
        self.eventually(node, examples(page, "A node is down")[:1])
        shutil.rmtree(third.settings["node.data_dir"])
        third.settings["cluster.seeds"] = node.peer
        third.start("ready:")
        self.eventually(node, examples(page, "A lost disk"))

        for member in self.nodes:
            member.kill()
        for member in self.nodes:
            harness.start_restored(member)
        self.eventually(node, [(language, text.replace("recover\n", "recover --yes\n"))
                               for language, text in examples(page, "After restoring most nodes")])
        self.eventually(node, [("sh", "kvcli status")])

        second.kill()
        third.kill()
        preview, (_, removal) = examples(page, "After the loss of a majority")
        self.eventually(node, [preview])
        self.shell(node, removal.strip() + " --yes --lost node2,node3")
        self.eventually(node, [("sh", "kvcli atomic add visits 1")])

    def test_backups_are_taken_and_restored_as_shown(self) -> None:
        node, new, standby = (self.lone_node(name) for name in ("db-1", "new-1", "standby-1"))
        self.actual = {f"{each.name}:4701": each.settings["listen.client"] for each in self.nodes}
        self.actual |= {"db-2:4701": node.settings["listen.client"], " /backup": f" {self.root}/backup"}
        (self.root / "backup").mkdir()
        self.store_carts(node)
        self.follow(node, examples("docs/operate/backup.md") + examples("docs/reference/formats.md"))
        self.assertEqual(self.shell(standby, "kvcli -b carts get ann"), ["tea"])
        (self.root / "own.jsonl").write_text(*self.blocks("docs/operate/backup.md", "jsonl"))
        self.check_step(new, "kvcli import own.jsonl", "2 keys written")

    def test_every_alert_names_its_own_entry(self) -> None:
        page, entries = "docs/operate/monitoring.md", []
        for rule in (SOURCE / "configs/monitoring/alerts.yml").read_text().split("- alert: ")[1:]:
            entries.append(rule.split()[0])
            self.assertIn(f'runbook: "{page}#{entries[-1].lower()}"', rule)
        self.assertTrue(entries)
        self.assertCountEqual(re.findall(r"(?m)^### (Starling\w+)\n\n[^#]", (SOURCE / page).read_text()), entries)

    @unittest.skipUnless(shutil.which("curl"), "curl is not installed")
    def test_security_commands_succeed(self) -> None:
        http = f"127.0.0.1:{next(harness.PORTS)}"
        node = self.node("alone", listen__http=http, security__cluster_key=self.root / "cluster.key")
        self.actual = {"localhost:4703": http}
        create_key, *others = examples("docs/operate/security.md")
        self.follow(node, [create_key])
        node.start("ready:")
        self.assertIn("milk", self.follow(node, others))

    def test_sizing_commands_print_what_they_show(self) -> None:
        self.follow(self.lone_node(), examples("docs/operate/sizing.md"))

    def test_every_exit_code_of_kvcli_is_listed(self) -> None:
        declared = re.findall(r"(?m)^  \w+ = (\d+),", (SOURCE / "tools/kvcli/output/exit_code.hpp").read_text())
        self.assertTrue(declared)
        self.assertEqual(re.findall(r"(?m)^\| (\d+) \|", (SOURCE / "docs/reference/kvcli.md").read_text()), declared)

    def test_configuration_examples_are_valid(self) -> None:
        file = self.root / "example.toml"
        pages = ("docs/operate/certificates.md", "docs/operate/install.md", "docs/operate/nodes.md")
        for block in (block for page in pages for block in self.blocks(page, "toml")):
            file.write_text(block)
            done = subprocess.run([harness.KVNODE, "--config", file, "--print-config"], capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, block + done.stderr)


if __name__ == "__main__":
    harness.main()

"""`kvcli atomic watch`, and the waiters and jobs of `kvcli lock`, while nodes and processes fail."""

import json
import os
import pathlib
import signal
import subprocess

import harness
from cli_test import ERROR, KVCLI, NOT_FOUND, OK, UNAVAILABLE
from data_commands_test import CONFLICT, HOUR, IN_DOUBT, LOCK_LOST, CommandTest, is_running

# Each prints the id of a process that would run for ten minutes.
SLEEPER = "sh -c 'echo $$; exec sleep 600'"
ESCAPES = (f"{SLEEPER} &", f"timeout 600 {SLEEPER} &", f"(setsid {SLEEPER} &);")


class Running(subprocess.Popen[str]):
    def line(self) -> str:
        assert self.stdout
        return self.stdout.readline()

    def expect(self, text: str) -> None:
        assert self.stdout and any(text in line for line in self.stdout), text

    def finish(self) -> int:
        self.communicate(timeout=harness.PATIENCE)
        return self.returncode


class BackgroundTest(CommandTest):
    def start(self, *words: str) -> Running:
        process = Running(["env", "--default-signal", KVCLI, *words], env=self.cli.environment, cwd=self.root,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, start_new_session=True)
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def lock(self, script: str, *flags: str) -> Running:
        return self.start("lock", "job", "--ttl", "1h", *flags, "--", "sh", "-c", script)

    def holder(self) -> Running:
        process = self.lock("echo held; cat")
        process.expect("held")
        return process

    def waiter(self, script: str = "true", *flags: str) -> Running:
        process = self.lock(script, *flags)
        process.expect("waiting for the lock 'job'\n")
        return process


class OneNode(BackgroundTest):
    def test_watch_prints_each_state_at_once(self) -> None:
        watch = self.start("atomic", "watch", "k", "--count", "3")
        self.assertEqual(watch.line(), "0\t\n")
        version = self.cli.text("atomic", "put", "k", "v").strip()
        self.assertEqual(watch.line(), f"{version}\tv\n")
        self.assertEqual(self.cli.text("-f", "raw", "atomic", "watch", "k", "--count", "1"), "v\n")
        self.assertEqual(self.cli.text("complete", "--", "atomic", "watch", "k").split(), ["k"])
        later = self.start("-f", "json", "atomic", "watch", "k", "--after-version", version)
        self.cli.text("atomic", "delete", "k")
        self.assertEqual(json.loads(later.line()), {"key": "k", "found": False, "value": None, "version": 0})
        self.assertEqual((watch.line(), watch.finish()), ("0\t\n", OK))

    def test_an_address_without_a_node_is_reported(self) -> None:
        self.nodes[0].kill()
        self.cli.text("atomic", "watch", "k", code=ERROR)
        self.cli.text("lock", "job", "--", "true", code=ERROR)

    def test_waiters_are_served_in_order_of_arrival(self) -> None:
        processes = [self.holder()] + [self.waiter(f"printf {number} >> order") for number in range(6)]
        self.assertEqual([process.finish() for process in processes], [OK] * 7)
        self.assertEqual((self.root / "order").read_text(), "012345")

    def test_a_waiter_that_gives_up_leaves_nothing(self) -> None:
        holder = self.holder()
        self.assertEqual(self.lock("true", "--wait", "100ms").finish(), CONFLICT)
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            waiter = self.waiter()
            waiter.send_signal(number)
            self.assertEqual(waiter.finish(), -number)
        self.assertEqual(holder.finish(), OK)
        self.cli.text("atomic", "get", "job", code=NOT_FOUND)

    def test_a_minimum_hold_runs_a_job_once(self) -> None:
        codes = [self.lock("true", "--wait", "0s", "--min-hold", "2h").finish() for _ in range(2)]
        self.assertEqual(codes, [OK, CONFLICT])
        self.assertGreater(self.cli.json("atomic", "get", "job")["ttl_ms"], HOUR)

    def job(self, *escapes: str) -> tuple[Running, int, list[int]]:
        """Returns kvcli, its guard, and one process per escape. The job's shell ignores SIGTERM."""
        self.cli.run("atomic", "delete", "job")
        holder = self.lock(f"trap '' TERM; echo $PPID; {' '.join(escapes)} cat")
        return holder, int(holder.line()), [int(holder.line()) for _ in escapes]

    def test_no_process_of_a_job_outlives_the_lock(self) -> None:
        for end, code in {"exit": OK, "loss": LOCK_LOST, "kvcli": -signal.SIGKILL, "guard": 137}.items():
            with self.subTest(end):
                holder, guard, processes = self.job(*ESCAPES)
                if end == "exit":
                    holder.finish()
                elif end == "loss":
                    self.cli.text("atomic", "delete", "job")
                else:
                    os.killpg(guard if end == "guard" else holder.pid, signal.SIGKILL)
                self.assertEqual(holder.wait(harness.PATIENCE), code)
                self.wait_until(lambda: not is_running(guard), every=0.02)
                self.assertFalse(any(map(is_running, processes)))

    def test_the_guard_has_another_name_and_the_group_dies_even_without_it(self) -> None:
        holder, guard, processes = self.job(ESCAPES[0])
        for name in ("comm", "cmdline"):
            self.assertEqual(pathlib.Path(f"/proc/{guard}/{name}").read_text().strip("\0\n"), "lease-guard")
        holder.send_signal(signal.SIGSTOP)
        os.kill(guard, signal.SIGKILL)
        self.wait_until(lambda: not is_running(processes[0]), every=0.02)


class ThreeNodes(BackgroundTest):
    size = 3

    def test_a_watch_survives_the_freeze_of_any_node(self) -> None:
        watch = self.start("-f", "raw", "atomic", "watch", "k")
        self.assertEqual(watch.line(), "\n")
        for node in self.nodes:
            node.freeze()
            self.cli.text("atomic", "put", "k", node.name)
            self.assertEqual(watch.line(), node.name + "\n")
            node.thaw()

    def test_waiters_and_watches_outlast_an_outage(self) -> None:
        watch = self.start("-f", "raw", "atomic", "watch", "k")
        self.assertEqual(watch.line(), "\n")
        holder, waiter = self.holder(), self.waiter()
        for node in self.nodes[1:]:
            node.kill()
        hurried = self.start("--timeout", "300ms", "lock", "other", "--wait", "500ms", "--", "true")
        self.assertIn(hurried.finish(), (UNAVAILABLE, IN_DOUBT))
        self.nodes[0].kill()
        waiter.expect("waiting for the lock 'job': ")
        for node in self.nodes:
            node.start()
        self.cli.text("atomic", "put", "k", "back")
        self.assertEqual(watch.line(), "back\n")
        self.assertEqual((holder.finish(), waiter.finish()), (OK, OK))


if __name__ == "__main__":
    harness.main()

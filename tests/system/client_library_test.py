"""The C++ client library while the nodes under it are killed, stopped and started again."""

import json
import os
import signal
import subprocess

import harness

STEADY_WRITER = os.environ["STEADY_WRITER"]
WRITER_KEYS = [f"writer {i}" for i in range(16)]  # each thread of steady_writer counts up in one


def addresses_of(nodes):
    return ",".join(f"{node.client[0]}:{node.client[1]}" for node in nodes)


class ClientLibrary(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.three = self.cluster()
        self.writer = subprocess.Popen([STEADY_WRITER, addresses_of(self.three)], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                       stderr=subprocess.PIPE, text=True)
        self.addCleanup(self.writer.kill)

    def wait_for_writes(self):
        """Waits until every thread of the writer has made 50 more writes, read at all running nodes."""
        running = [node for node in self.three if node.runs()]
        with running[0].connect() as client:
            def counts():
                return [max(map(int, client.get(key, r=len(running))[b"values"]), default=0) for key in WRITER_KEYS]
            before = self.wait_until(counts, tolerate=harness.RpcError)
            self.wait_until(lambda: all(now >= then + 50 for now, then in zip(counts(), before)),
                            "every thread has written more", tolerate=harness.RpcError)

    def wait_for_writer_at(self, node):
        with node.connect() as client:
            self.wait_until(lambda: client.call("node.stats")[b"client_connections"] > 1, "the writer is connected")

    def outcome(self):
        out, words = self.writer.communicate(timeout=harness.PATIENCE)
        self.assertEqual(self.writer.returncode, 0, words)
        counts = json.loads(out)
        self.assertGreater(counts.pop("done"), 100)
        self.assertEqual(counts, {"refused": 0, "in_doubt": 0, "lost": 0}, words)

    def test_kill_9_of_one_node_after_the_other_fails_no_call_and_loses_no_write(self):
        for node in self.three * 2:
            self.wait_for_writer_at(node)
            self.wait_for_writes()
            node.kill()
            self.wait_for_writes()
            node.start("ready:")
        self.outcome()

    def test_a_node_that_hangs_fails_no_call(self):
        for node in self.three:
            self.wait_for_writes()
            node.process.send_signal(signal.SIGSTOP)
            harness.elapse(3, "the freeze outlasts the attempt timeout")
            node.process.send_signal(signal.SIGCONT)
        self.wait_for_writes()
        self.outcome()


class Costs(harness.SystemTest):
    def test_a_call_allocates_its_callback_and_its_result_and_no_more(self):
        said = subprocess.run([os.environ["CALL_COSTS"], addresses_of([self.lone_node()]), "30000"], check=True,
                              stdout=subprocess.PIPE, timeout=harness.PATIENCE).stdout
        allocations = {line["call"]: line["allocations"] for line in map(json.loads, said.splitlines())}
        self.assertLess(allocations["put"], 2.5)  # callback, context
        self.assertLess(allocations["get"], 4.5)  # callback, context, the list of values, the value


if __name__ == "__main__":
    harness.main()

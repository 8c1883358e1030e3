"""One kvnode that runs several nodes."""

import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess

import harness
from lab.nodes import Client, Node
from lab.ports import free_block, is_free
from lab.programs import execute, program

HTTP, OWN_HTTP, REDIS = 2, 4, 7  # above the first client port


def fetch(machine: Node, path: str, offset: int = HTTP) -> tuple[int, str]:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", machine.client[1] + offset, 30)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()


def answering(machine: Node) -> set[str]:
    """Returns the names of the nodes that take connections at the shared address."""
    statuses = [json.loads(fetch(machine, "/v1/cluster/status")[1]) for _ in range(60)]
    return {member["name"] for status in statuses for member in status["members"] if member["self"]}


def kvcli(machine: Node, *words: str) -> str:
    return execute(program("kvcli"), "-n", "%s:%d" % machine.client, *words)


def pid_of(machine: Node, name: str) -> int:
    return int(re.findall(rf"node {re.escape(name)} runs as process (\d+)", machine.log_text())[-1])


class NodeCount(harness.SystemTest):
    def machine(self, name: str, count: int | str, **settings: object) -> Node:
        port = free_block()
        listeners = {f"listen__{key}": f"127.0.0.1:{port + offset}"
                     for key, offset in {"client": 0, "peer": 1, "http": HTTP, "redis": REDIS}.items()}
        node = self.node(name, node__count=count, node__machine=f"host-{name}", cluster__partitions=16,
                         **listeners | settings)
        node.client, node.peer = ("127.0.0.1", port), listeners["listen__peer"]
        return node

    def restart(self, machine: Node, count: int, until: str) -> None:
        self.assertEqual(machine.stop(), 0)
        machine.settings["node.count"] = str(count)
        machine.start(until)

    def test_machines_found_and_join_in_one_change_and_share_addresses(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        self.assertEqual(a.call("cluster.status")[b"epoch"], 1)
        self.assertEqual(answering(a), {"a", "a.2", "a.3"})
        self.assertEqual([fetch(a, path)[0] for path in ("/readyz", "/healthz", "/metrics")], [200, 200, 409])
        self.assertIn("starling_ready 1", fetch(a, "/metrics", OWN_HTTP + 20)[1])
        self.assertIn("[a.3] 3 nodes share this machine's memory", a.log_text())
        for number in range(1, 10):
            with socket.create_connection(("127.0.0.1", a.client[1] + REDIS)) as redis:
                redis.sendall(b"INCR n\r\n")
                self.assertEqual(redis.recv(100), b":%d\r\n" % number)

        for count in (1, 2):
            other = self.machine(f"other{count}", count, listen__redis=a.settings["listen.redis"]).start("is in use")
            self.assertEqual(other.process.wait(harness.PATIENCE), 1)

        b = self.machine("b", 2, cluster__seeds=a.peer).start("2 of 2 nodes are ready")
        self.assertEqual(b.log_text().count("is one of 5 members"), 2)
        kvcli(a, "cluster", "status", "--wait")
        kvcli(a, "cluster", "leave", "b", "b.2", "--wait")
        self.assertEqual(b.process.wait(harness.PATIENCE), 0)

    def test_the_count_rises_and_falls_without_losing_data(self) -> None:
        a = self.machine("a", 1, cluster__replicas=1, cluster__join="manual").start("ready:")
        for i in range(50):
            a.call("kv.put", f"key{i}", "value")
        self.restart(a, 3, "[a] ready:")
        self.wait_until(lambda: answering(a) == {"a"} and fetch(a, "/readyz")[0] == 200, tolerate=OSError)
        self.wait_until(lambda: kvcli(a, "cluster", "join", "a.2", "--wait"), tolerate=AssertionError)
        self.assertEqual(a.stop(), 0)
        self.assertEqual(execute(*a.command(), "--convert-storage", "sqlite").count("now uses"), 3)

        self.restart(a, 1, "[a.2] ready:")
        self.wait_until(lambda: "kvcli cluster leave a.2" in fetch(a, "/v1/cluster/status", OWN_HTTP)[1])
        self.assertEqual(len(kvcli(a, "list").split()), 50)
        kvcli(a, "cluster", "leave", "a.2", "--wait")
        a.wait_for("node a.2 is no member any more")
        self.assertEqual(answering(a), {"a"})
        (a.data / "kvnode.2/starling.left").unlink()
        self.restart(a, 1, "node a.2 is no member any more")
        self.wait_until((a.data / "kvnode.3/starling.left").exists, "the node that never joined has exited")
        self.restart(a, 1, "ready:")
        self.assertNotIn("runs as process", a.log_text())
        self.assertEqual(len(kvcli(a, "list").split()), 50)

    def test_a_higher_count_refuses_no_key_and_joins_only_with_memory_for_the_move(self) -> None:
        a = self.machine("a", 1, node__per_machine=512, cluster__replicas=1).start("ready:")
        capacity = self.wait_until(
            lambda: int(re.search(r"\nstarling_index_capacity (\d+)", fetch(a, "/metrics")[1])[1]))
        execute(program("kvbench"), "--nodes", "%s:%d" % a.client, "--workload", "load", "--closed",
                "--keys", capacity * 6 // 10)
        a.settings["node.per_machine"] = "1024"  # the same memory for two
        self.restart(a, 2, "[a] ready:")
        a.call("kv.put", "new", "key")
        self.wait_until(lambda: "lacks the memory" in fetch(a, "/v1/cluster/status", OWN_HTTP)[1])
        a.settings["node.per_machine"] = "512"
        self.restart(a, 2, "2 of 2 nodes are ready")

    def test_the_launcher_supervises_its_nodes_for_the_service_manager(self) -> None:
        def hear(start: str) -> None:
            self.wait_until(lambda: manager.recv(1000).decode().startswith(start), start, every=0.01, patience=3)

        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.root / "notify"))
        manager.settimeout(harness.PATIENCE)
        a = self.machine("a", 3)
        a.config = self.root / "a.toml"
        a.config.touch()
        a.launch(NOTIFY_SOCKET=manager.getsockname(), WATCHDOG_USEC="5000000")
        hear("READY=1")
        with Client(("127.0.0.1", a.client[1] + 20)) as third:
            third.put("k", "v")
        a.config.write_text("quorum.read = 'one'")
        a.process.send_signal(signal.SIGHUP)
        a.wait_for("[a.3] quorum.read is now")
        hear("WATCHDOG=1")

        first, frozen = pid_of(a, "a"), pid_of(a, "a.2")
        os.kill(frozen, signal.SIGSTOP)
        self.assertEqual(answering(a), {"a", "a.3"})
        self.assertNotIn("killing it", a.log_text())
        hear("STATUS=2 of 3")
        self.assertEqual(fetch(a, "/readyz")[0], 503)
        hear("STATUS=3 of 3")
        self.assertEqual(pid_of(a, "a"), first)
        self.assertNotEqual(pid_of(a, "a.2"), frozen)
        a.kill()
        self.wait_until(lambda: all(is_free(a.client[1] + offset) for offset in (1, 11, 21)), "no orphan runs")

    def test_a_first_node_that_has_lost_its_files_founds_no_second_cluster(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        a.call("kv.put", "k", "v", {"w": 3})
        kvcli(a, "cluster", "status", "--wait")
        a.freeze()  # only the launcher
        os.kill(pid_of(a, "a"), signal.SIGKILL)
        a.log_start = a.log.stat().st_size
        self.wait_until(lambda: is_free(a.client[1] + 1))
        execute("rm", "-r", *a.data.glob("starling.*"))
        a.thaw()
        a.wait_for("3 of 3 nodes are ready")
        self.assertEqual(kvcli(a, "get", "k").strip(), "v")

    def test_the_shared_address_serves_only_the_cluster_of_the_first_node(self) -> None:
        a = self.machine("a", 1).start("ready:")
        a.call("kv.put", "k", "v")
        a.settings["cluster.seeds"] = self.lone_node(cluster__partitions=16).peer
        self.restart(a, 2, "[a.2] ready:")
        self.wait_until(lambda: fetch(a, "/readyz", OWN_HTTP + 10)[0] == 200)
        harness.elapse(0.5, "the second node must not begin to listen")
        self.assertEqual(answering(a), {"a"})
        self.assertIn("stays a single-node cluster", fetch(a, "/v1/cluster/status")[1])

    def test_auto_runs_one_node_without_a_launcher_on_one_processor(self) -> None:
        a = self.machine("a", "auto")
        a.wrapper = ["taskset", "--cpu-list", str(min(os.sched_getaffinity(0)))]
        a.start("ready:")
        self.assertNotIn("runs as process", a.log_text())
        self.assertEqual(fetch(a, "/metrics")[0], 200)

    def test_a_dead_disk_keeps_only_its_own_node_from_starting(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        kvcli(a, "-w", "all", "put", "k", "v")
        a.stop()
        directory, disk = a.data / "kvnode.2", self.root / "disk"
        directory.rename(self.root / "unmounted")
        directory.symlink_to(disk)
        a.start("of 3 nodes are ready")
        self.wait_until(lambda: kvcli(a, "get", "k") == "v\n", tolerate=Exception)
        self.assertIn(f"it is a link to {disk}, which does not exist. Check its disk", a.log_text())
        (self.root / "unmounted").rename(disk)
        self.wait_until(lambda: kvcli(a, "-r", "all", "get", "k") == "v\n", tolerate=Exception)

    def test_the_advice_on_a_lost_disk_makes_the_service_ready(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        a.stop()
        shutil.rmtree(a.data / "kvnode.2")
        (a.data / "kvnode.2").symlink_to(self.root / "lost")
        a.start("of 3 nodes are ready")
        self.assertRegex(a.log_text(), "'kvcli cluster remove' with this node's id.*, and unmount or delete that path")
        members = json.loads(fetch(a, "/v1/cluster/status")[1])["members"]
        lost = next(member["id"] for member in members if member["name"] not in ("a", "a.3"))
        self.wait_until(lambda: kvcli(a, "cluster", "remove", "--wait", lost), tolerate=Exception)
        (a.data / "kvnode.2").unlink()
        self.wait_until(lambda: fetch(a, "/readyz")[0] == 200)

    def test_can_stop_takes_the_name_of_two_former_nodes_for_their_service(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        b = self.machine("b", 2, cluster__seeds=a.peer).start("2 of 2 nodes are ready")
        self.wait_until(lambda: "All is well" in kvcli(a, "status"), tolerate=Exception)
        b.stop()
        self.wait_until(lambda: kvcli(a, "cluster", "remove", "--wait", "b"), tolerate=Exception)
        shutil.rmtree(b.data / "starling.log")
        b.settings["cluster.join"] = "manual"
        b.start("nodes are ready")
        self.wait_until(lambda: "Safe" in kvcli(a, "cluster", "can-stop", "b"), tolerate=Exception)

    def test_a_list_of_members_may_have_any_line_ends(self) -> None:
        a = self.machine("a", 3).start("3 of 3 nodes are ready")
        for words in ["\ufeffa\r", "a.2\r", "a.3\r", "\r"], ["a\ra.2\ra.3\r"], ["a\r\n"], [a.peer + "\r"]:
            self.assertIn("Reconciled", kvcli(a, "cluster", "reconcile", "--wait", *words))

    def test_a_node_that_cannot_start_ends_all(self) -> None:
        a = self.machine("a", 2)
        with socket.create_server(("127.0.0.1", a.client[1] + 10)):
            ended = subprocess.run(a.command(), capture_output=True, text=True, timeout=harness.PATIENCE)
        self.assertEqual(ended.returncode, 1)
        self.assertRegex(ended.stderr, r"(?s)\[a.2\] cannot listen.*node a.2 has exited with code 1")


if __name__ == "__main__":
    harness.main()

"""Runs the Helm chart with real nodes on a real Kubernetes control plane. containers/ plays kubelets, DNS and storage.

    chart_test.py [CLASS[.TEST]]...
"""

import json
import os
import pathlib
import re
import subprocess
import sys
import unittest

import harness
from lab.programs import SOURCE, execute, succeeds, version
from lab.sites import Site
from chart_values import Rendering  # noqa: F401
from containers import network, story
from containers.container import IMAGE, Container, Image, volume
from containers.control_plane import self_signed
from containers.pod import Pod


def released_image(root: pathlib.Path) -> Image:
    """Returns the image of 0.5.0, and unpacks that release's configs/ into `root`."""
    found = subprocess.run([sys.executable, SOURCE / "tests/released/programs.py"], stdout=subprocess.PIPE,
                           text=True, env={**os.environ, "RELEASE": "795c022"})
    if found.returncode == 77:
        raise unittest.SkipTest(found.stdout)
    found.check_returncode()
    programs = pathlib.Path(found.stdout.strip())
    # The archive is `git archive 795c022 configs/helm configs/container`, which a shallow clone cannot make.
    execute("tar", "-xf", SOURCE / "tests/system/containers/configs-0.5.0.tar.xz", "-C", root)
    return Image(root / "configs/container", programs / "kvnode", programs / "kvcli")


def longest_wait(pod: Pod, step: int) -> int:
    """Runs a copy of the pod's stop hook, whose pauses count as `step` seconds. Returns the time until it gives up."""
    hook = pod.container.attempt("bash", "-c", f'sleep() {{ SECONDS=$((SECONDS + {step})); }}; source "$0"',
                                 *pod.main["lifecycle"]["preStop"]["exec"]["command"])
    gave_up = harness.wait_until(lambda: re.search(r"stopping after (\d+)", hook.stdout + pod.log()),
                                 f"the hook gives up: {hook}")
    return int(gave_up[1])


class ReleasedScripts(story.ChartTest):
    """The jobs of the 0.5.0 chart run these scripts from the new image, before and after the nodes have it."""

    def assemble_and_shrink(self, image: Image) -> None:
        names = [f"db-{i}" for i in range(4)]
        hosts = {name: network.Host(self.root) for name in (*names, "job")}
        for host in hosts.values():
            host.resolve([(f"{node}.peers {node}", hosts[node].address) for node in names])
        for name in names:
            settings = {"KVNODE_NODE_NAME": name, "KVNODE_LISTEN_INSECURE": "true", "KVNODE_CLUSTER_INIT": "false",
                        "KVNODE_CLUSTER_PARTITIONS": "16"}
            mounts = {image["VOLUME"]: volume(self.root / name)}
            self.addCleanup(Container(hosts[name], name, settings, mounts, image.command(), image).stop, crash=True)
        job = Container(hosts["job"], "job", {"STARLING_NODE": "db-0:4701"}, {"/tmp": volume(self.root / "tmp")},
                        ["sleep", "infinity"])
        self.addCleanup(job.stop, crash=True)

        job.run("starling-assemble", *names)
        job.run("kvcli", "cluster", "status", "--wait")
        self.assertRaisesRegex(AssertionError, "each key has 3 replicas",
                               job.run, "starling-shrink", "db", "2", "peers")
        job.run("starling-shrink", "db", "3", "peers")
        members = json.loads(job.run("kvcli", "-f", "json", "ring"))["members"]
        self.assertCountEqual([member["name"] for member in members if member["in_ring"]], names[:3])
        hosts["job"].break_lookups()
        self.assertRaisesRegex(AssertionError, "cluster's DNS", job.run, "starling-shrink", "db", "1", "peers")

    def test_nodes_of_0_5_0(self) -> None:
        self.assemble_and_shrink(released_image(self.root))

    def test_nodes_of_this_release(self) -> None:
        self.assemble_and_shrink(IMAGE)


class Changes(story.Story):
    def test_restarts_and_a_lost_volume(self) -> None:
        self.install()
        ids, addresses = self.members("id"), self.members("peer")
        with self.load():
            self.release.upgrade(redis=True, settings={"handoff": {"max_hints": 2_000_000}, "http": {
                "allowed_hosts": ["a.example", "b.example"], "smaller_stores": False}})
        self.assertEqual(self.members("id"), ids)
        self.assertFalse(set(self.members("peer")) & set(addresses))
        self.assertRegex(self.pod("db-0").container.run("kvnode", "--print-config"),
                         f'(?s)"db.{self.namespace.name}".*"b.example".*smaller_stores = false.*max_hints = 2000000')

        with self.load():
            self.namespace.crash("db-0")
            second = self.pod("db-1")
            self.kubectl("delete", "pod/db-1", "--wait=false")
            harness.wait_until(lambda: "starling-pod:" in second.log(), "the hook says why it waits")
            harness.elapse(3, "the hook must hold the second pod while the first is down")
            self.kubectl("delete", "pvc/data-db-0", "pod/db-0")
            self.assertTrue(second.probe("readiness"))
            self.namespace.held.clear()
            self.expect_members(3)
        self.assertEqual(len(set(self.members("id")) - set(ids)), 1)

        self.namespace.crash("db-1", "db-2")
        last = self.pod("db-0")
        harness.wait_until(lambda: not last.ready, "the last pod is unready")
        harness.wait_until(lambda: last.probe("liveness") and last.probe("startup"))
        self.namespace.crash("db-0")
        self.namespace.held.clear()
        self.release.wait_until_ready(3)
        self.expect_data()

    def test_scaling_by_helm(self) -> None:
        self.install()
        first = self.pod("db-0")
        with self.load():
            for nodes in (5, 3, 4):  # db-3 returns with the volume that it left with
                self.release.upgrade(nodes=nodes)
                self.assertEqual(sum(member["in_ring"] for member in self.ring()["members"]), nodes)
                self.expect_members(nodes)
        self.assertIs(self.pod("db-0"), first)
        self.expect_refusal("each key has 3 replicas", nodes=2)
        self.namespace.crash("db-0", "db-1", "db-2")
        harness.wait_until(lambda: not self.pod("db-3").ready, "the last pod is unready")
        self.expect_refusal("Repair the cluster first", nodes=3)

    def test_scaling_by_apply_with_and_without_pruning(self) -> None:
        self.namespace.add_machines("aaaa")
        self.release.sync(nodes=4)
        self.expect_members(4)
        first = self.pod("db-0")
        with self.load():
            for nodes, prune in ((3, False), (4, False), (3, True), (4, True)):
                self.release.sync(prune, nodes=nodes)
                self.expect_members(nodes)
        self.assertIs(self.pod("db-0"), first)
        self.kubectl("delete", "--filename=-", "--wait=false", stdin=self.release.template(nodes=4))
        self.release.wait_until_gone()

    def test_kustomize_changes_the_names_the_namespace_and_the_image(self) -> None:
        name = self.release.name = "db-db-eu"
        self.release.reconciler = "db-db-reconciler-eu"
        changes = {"namePrefix": "db-", "nameSuffix": "-eu"}
        values = {"zones": {"enabled": True}, "backup": {"claim": "backups"}}
        self.namespace.images["mirror:new"] = IMAGE
        self.namespace.add_machines("abc")
        self.namespace.add_claim("backups")
        self.release.kustomize(changes, nodes=1, **values)
        self.expect_members(1)
        self.kvcli("put", "greeting", "hello")
        first = self.pod(f"{name}-0")

        changes["images"] = [{"name": "starling", "newName": "mirror", "newTag": "new"}]
        self.release.kustomize(changes, nodes=3, **values)
        harness.wait_until(lambda: first.has_ended, "the first pod is replaced")
        self.expect_members(3)
        self.assertEqual({pod.main["image"] for pod in self.namespace.pods().values()}, {"mirror:new"})
        self.assertEqual(self.kvcli("get", "greeting").strip(), "hello")
        self.assertEqual(self.kubectl("get", "jobs", "--output=name"), "")
        self.release.run_backup_job()
        (self.root / "ca.pem").write_text(self.kvcli("security", "ca"))
        self.https(f"{name}-0", "readyz", "--cacert", self.root / "ca.pem")

    def test_backups_under_any_account_follow_kustomize(self) -> None:
        self.release.name, self.release.reconciler = "prod-db-eu", "prod-db-reconciler-eu"
        self.namespace.add_machines("a")
        self.namespace.add_claim("backups")
        self.kubectl("create", "serviceaccount", "db")
        for account in ({"name": "own"}, {"create": False}):
            self.release.kustomize({"namePrefix": "prod-", "nameSuffix": "-eu"}, nodes=1,
                                   backup={"claim": "backups"}, serviceAccount=account)
            self.expect_members(1)
            self.release.run_backup_job()
            self.release.run_backup_job("kvcli", "ring")  # as a restore replaces the arguments
            self.kubectl("scale", "statefulset/prod-db-eu", "--replicas=0")
            self.release.wait_until_gone()

        # A restore must not guess between two clusters.
        twin, = (one for one in self.release.render() if (one["kind"], one["metadata"]["name"]) == ("Service", "db"))
        self.release.apply([twin])
        harness.wait_until(lambda: self.kubectl("get", "endpointslices", "--selector=kubernetes.io/service-name=db"))
        self.assertRaisesRegex(AssertionError, "found 2", self.release.run_backup_job)

    def test_the_release_0_5_0_upgrades_in_place(self) -> None:
        self.namespace.images["starling:0.5.0"] = released_image(self.root)
        self.namespace.add_claim("backups")
        self.install("abc", chart=self.root / "configs/helm/starling", zones={"enabled": True},
                     backup={"claim": "backups"}, settings={"handoff": {"max_hints": 12345}})
        ids = self.members("id")
        self.assertEqual(self.members("release"), ["0.5.0"] * 3)
        with self.load():
            self.expect_refusal("0.5.0", nodes=4)
            self.release.upgrade()
            self.kvcli("cluster", "upgrade", "finish", "--yes")
            self.expect_members(3)
        self.assertEqual(self.members("id"), ids)
        self.assertEqual(self.members("release"), [version()] * 3)
        self.assertIn("max_hints = 12345", self.pod("db-0").container.run("kvnode", "--print-config"))
        self.release.run_backup_job()


class Links(story.Story):
    def test_both_directions_outlive_the_pod_at_the_links_address(self) -> None:
        self.install()
        port, login = next(harness.PORTS), self.root / "link.login"
        outside = Site(self.root / "outside", size=1, secured=False, listen__insecure="true", **harness.UNHURRIED,
                       cluster__partitions=json.loads(self.kvcli("-f", "json", "status"))["partitions"])
        self.addCleanup(outside.close)
        node, = outside.members
        node.stop()
        node.client = str(self.namespace.subnet[1]), port
        node.settings["listen.client"] = outside_address = "%s:%d" % node.client
        node.start("ready:")
        login.write_text(self.kvcli("user", "add", "outside", "--role", "link", "-o", "-"))
        outside.kvcli("link", "add", "chart", self.pod("db-1").host.endpoint(4701), "--link-login", login)
        self.kvcli("link", "add", "outside", outside_address)

        self.namespace.crash("db-1")
        self.kvcli("put", "from the chart", "a")
        outside.kvcli("put", "from outside", "b")
        outside.wait()
        self.assertEqual(self.kvcli("get", "from outside").strip(), "b")
        self.assertEqual(outside.call("kv.get", "from the chart", {})[b"values"], [b"a"])

        node.kill()  # the other site's outage must not keep a pod from becoming ready
        self.namespace.held.clear()
        self.expect_members(3)


class Mistakes(story.Story):
    def test_the_check_refuses_harm_but_no_repair(self) -> None:
        namespace = self.namespace
        self.add_key("other-key")
        self.install(nodes=4)
        healthy = self.pod("db-1")
        with self.load():
            self.expect_refusal("KVNODE_LOG_LEVL", settings={"log": {"levl": "info"}})
            self.expect_refusal("keySecret", keySecret="other-key")
            self.expect_refusal(r"tls\.(crt|key)", tls={"secret": "other-key"})
            self.expect_refusal("fullnameOverride", fullnameOverride="renamed")
            namespace.jobs_have_api = False
            self.expect_refusal("StatefulSet cannot be read", nodes=3)
            namespace.jobs_have_api, namespace.jobs_have_dns = True, False
            self.expect_refusal("DNS", nodes=3)
            namespace.jobs_have_dns = True

            self.release.upgrade("--wait=hookOnly", resources={"requests": {"cpu": "1000"}})
            harness.wait_until(lambda: "db-3" not in namespace.pods(), "the rollout is stuck, since no machine fits")
            self.release.roll_back(1)
            self.expect_members(4)

            namespace.crash("db-0")
            self.expect_refusal("cannot safely stop", settings={"log": {"level": "debug"}})
            namespace.held.clear()
            self.expect_members(4)
        self.assertIs(self.pod("db-1"), healthy)

    def test_an_unchecked_upgrade_waits_for_a_pod_that_is_down(self) -> None:
        self.namespace.add_machines("aaa")
        self.release.kustomize({})
        self.expect_members(3)
        second, first = self.pod("db-1"), self.pod("db-2")
        with self.load():
            self.namespace.crash("db-0")
            self.release.kustomize({}, redis=True)
            harness.wait_until(lambda: "starling-pod:" in first.log(), "the hook says why it waits")
            self.assertGreaterEqual(longest_wait(first, step=21600), 86400)
            self.assertGreater(first.spec["terminationGracePeriodSeconds"], 86400)
            self.assertEqual(second.container.run("kvcli", "get", "key0").strip(), "value")
            self.assertFalse(first.has_ended or second.deleted.is_set())
            self.namespace.held.clear()
            harness.wait_until(lambda: second.has_ended, "the rollout continues")
            self.expect_members(3)

    def test_an_unchecked_mistake_stops_at_the_first_pod(self) -> None:
        def roll_out(**values: object) -> Pod:
            old = self.pod("db-2")
            self.release.kustomize({}, **values)
            harness.wait_until(lambda: self.pod("db-2") is not old, "db-2 is replaced", tolerate=KeyError)
            new = self.pod("db-2")
            new.crashed = True  # it may exit with an error
            harness.elapse(10, "the rollout must go no further")
            self.assertFalse(new.ready or any(pod.deleted.is_set() for pod in others))
            return new

        self.add_key("other-key")
        self.namespace.add_machines("aaa")
        self.release.kustomize({})
        self.expect_members(3)
        others = [self.pod("db-0"), self.pod("db-1")]
        with self.load():
            self.assertEqual(roll_out(tls={"secret": "missing"}).phase, "Pending")
            self.assertRegex(roll_out(tls={"secret": "other-key"}).log(), r"tls\.(crt|key)")
            isolated = roll_out(keySecret="other-key")
            self.release.kustomize({})
            harness.wait_until(isolated.deleted.is_set, "the mistake is undone")
            self.assertLess(longest_wait(isolated, step=300), 900)
            isolated.container.attempt("sh", "-c", "kill 1")
            self.expect_members(3)
        self.assertEqual([self.pod("db-0"), self.pod("db-1")], others)

    def test_reinstalling_with_fewer_nodes_and_then_without_the_volumes(self) -> None:
        self.install(nodes=5)
        with self.load():
            cluster = self.ring()["cluster_id"]
        self.kubectl("scale", "statefulset/db", "--replicas=0")
        self.release.wait_until_gone()
        self.assertRaisesRegex(AssertionError, "pre-upgrade", self.release.upgrade, "--force-conflicts", nodes=3)
        self.kubectl("delete", "job/db-prepare")
        self.release.uninstall()
        self.release.wait_until_gone()
        with self.assertRaisesRegex(AssertionError, "deadline exceeded"):
            self.release.install("--timeout=15s", nodes=3)
        harness.wait_until(lambda: "scale back up" in self.pod("db-0").container.attempt("kvcli", "status").stdout,
                           "the status says how to undo it", every=1, tolerate=LookupError)
        self.assertFalse(self.pod("db-reconciler-0").probe("readiness"))
        self.release.upgrade(nodes=5)
        self.expect_members(5)
        self.expect_data()

        # A majority of the old cluster still runs, under the same DNS name, when the new db-0 starts.
        self.namespace.lingering = {"db-1", "db-2", "db-3", "db-4"}
        self.release.uninstall()
        self.kubectl("delete", "pvc", "--all", "--wait=false")
        harness.wait_until(lambda: "db-0" not in self.namespace.pods(), "the old db-0 has stopped")
        self.release.install("--wait=hookOnly")
        harness.wait_until(lambda: "have cluster.installation" in self.pod("db-0").log(),
                           "the new pod has met the old cluster", tolerate=KeyError)
        self.namespace.lingering.clear()
        self.expect_members(3)
        self.assertNotEqual(self.ring()["cluster_id"], cluster)
        self.assertEqual(self.kvcli("list"), "")

    def back_up(self) -> list[pathlib.Path]:
        self.release.run_backup_job()
        return sorted(self.namespace.storage.claimed("backups").glob("*/backup-*"))

    def test_backups_outlive_the_cluster(self) -> None:
        backup = {"claim": "backups", "keep": 1, "increments": 1}
        self.namespace.add_claim("backups")
        self.install(backup=backup)
        with self.load():
            self.assertEqual([len(self.back_up()) for _ in range(3)], [1, 2, 1])
        _, newest = self.back_up()
        self.release.uninstall()
        self.kubectl("delete", "pvc", "--selector=app.kubernetes.io/instance=db")
        self.release.install(nodes=1, backup=backup)
        self.assertIn(newest, self.back_up())
        restore = ("kvcli", "restore", f"/backup/{newest.parent.name}/{newest.name}")
        self.release.run_backup_job(*restore)
        self.expect_data()
        self.kvcli("put", "mistake", "value")
        self.release.run_backup_job(*restore, "--bucket", "", "--exact", "--yes")
        self.expect_data()
        # A lone node does not wait for a safe moment.
        self.kubectl("delete", "pod/db-0", f"--timeout={harness.PATIENCE}s")


class Placement(story.Story):
    def expect_replicas_on_three_machines(self) -> None:
        ring = self.ring()
        for replicas in ring["assignment"]:
            pods = [self.pod(ring["members"][i]["name"].partition(".")[0]) for i in replicas]
            self.assertEqual(len({pod.spec["nodeName"] for pod in pods}), 3)

    def test_two_pods_on_a_machine_and_kubectl_scale(self) -> None:
        self.install("aaa", onePodPerMachine=False, resources={"requests": {"cpu": "3"}}, nodes=5)  # two fit on each
        self.expect_replicas_on_three_machines()
        with self.load():
            for nodes in (6, 5):
                self.kubectl("scale", "statefulset/db", f"--replicas={nodes}")
                self.expect_members(nodes)
                self.expect_replicas_on_three_machines()

    def test_several_nodes_in_each_pod(self) -> None:
        self.install(nodes=4, settings={"node": {"count": 2}, "cluster": {"partitions": 32}})
        self.expect_members(4, count=2)
        self.expect_replicas_on_three_machines()
        (self.root / "ca.pem").write_text(self.kvcli("security", "ca"))
        for _ in range(8):  # whichever node answers
            self.https("db-0", "readyz", "--cacert", self.root / "ca.pem")
        with self.load():
            self.expect_refusal("one after the other", nodes=3, settings={"node": {"count": 3}})
            self.release.upgrade(nodes=3)
            self.expect_members(3, count=2)
            self.expect_refusal("as many pods", nodes=2)
            for count in (1, 2):
                self.release.upgrade(settings={"node": {"count": count}})
                self.expect_members(3, count)
        self.expect_replicas_on_three_machines()

    def test_zones_come_from_the_machines_and_survive_a_drain(self) -> None:
        self.install("aab", zones={"enabled": True})
        self.namespace.add_machines("cc")
        self.release.upgrade(nodes=4)
        self.assertCountEqual(self.members("zone"), "aabc")
        self.expect_refusal("fewer zones", nodes=3)

        (self.root / "ca.pem").write_text(self.kvcli("security", "ca"))
        machine = self.pod("db-3").spec["nodeName"]
        with self.load():
            self.kubectl("drain", machine)
            self.expect_members(4)
        self.assertNotEqual(self.pod("db-3").spec["nodeName"], machine)
        self.assertCountEqual(self.members("zone"), "aabc")
        self.https("db-3", "readyz", "--cacert", self.root / "ca.pem")  # although its address is new

    def test_own_certificates(self) -> None:
        server, server_key, client, client_key = (self.root / f for f in ("tls.crt", "tls.key", "ca.crt", "ca.key"))
        self_signed(server, server_key, "db", "DNS:db")
        self_signed(client, client_key, "shop", "DNS:shop")
        self.namespace.add_secret("server", server, server_key)
        self.namespace.add_secret("clients", client)
        self.install(nodes=1, tls={"secret": "server", "clientCaSecret": "clients"})
        with self.load():
            value = self.https("db-0", "v1/kv/key0", "--cacert", server, "--cert", client, "--key", client_key)
        self.assertEqual(value, "value")

    def test_ipv6_pods_are_scaled_too_far_and_back(self) -> None:
        if not succeeds("ip", "addr", "add", f"{network.IPV6[1]}/64", "dev", "hub", "nodad"):
            self.skipTest("this kernel has no IPv6")
        self.namespace.subnet = network.IPV6
        self.install(redis=True)
        surplus = self.pod("db-2")
        with self.load():
            self.kubectl("scale", "statefulset/db", "--replicas=2")
            harness.wait_until(lambda: "each key has 3 replicas" in surplus.log(), "the hook says why it waits")
            self.assertTrue(surplus.probe("readiness"))
            self.assertFalse(self.pod("db-reconciler-0").probe("readiness"))
            self.kubectl("scale", "statefulset/db", "--replicas=3")
            self.expect_members(3)
        self.assertEqual(self.members("peer"), [self.pod(f"db-{i}").host.endpoint(4702) for i in range(3)])


if __name__ == "__main__":
    story.main()

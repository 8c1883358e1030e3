"""Runs the Compose file's services and the image's health check against real nodes, without a container engine."""

import json
import re
import shutil
import subprocess

import yaml

import harness
from lab.programs import execute, program, version
from containers import network
from containers.container import CONFIGS, IMAGE, NEEDS, Container, volume

COMPOSE = yaml.safe_load((CONFIGS / "compose.yaml").read_text())
SERVICES = COMPOSE["services"]
HEALTH_CHECK = json.loads(IMAGE["HEALTHCHECK"].partition("CMD")[2])


class Compose(harness.SystemTest):
    def up(self) -> list[Container]:
        """Acts like `up --wait`, at new addresses. Returns the services that must keep running."""
        hosts = {name: network.Host(self.root) for name in SERVICES}
        running = {}
        for name, service in SERVICES.items():
            self.assertIn(f"starling:{version()}", service["image"])
            hosts[name].resolve([(other, host.address) for other, host in hosts.items()])
            mounts = {entry.split(":")[1]: volume(self.root / entry.split(":")[0]) for entry in service["volumes"]}
            started = Container(hosts[name], name, service.get("environment", {}), mounts,
                                IMAGE.command(service.get("command")))
            self.addCleanup(started.stop, crash=True)
            if name in SERVICES["db-1"]["depends_on"]:
                self.assertEqual(started.process.wait(harness.PATIENCE), 0, started.log())
            else:
                running[name] = started
        for name, started in running.items():
            _, *check = SERVICES[name].get("healthcheck", {}).get("test", ["CMD", *HEALTH_CHECK])
            self.wait_until(lambda: started.attempt(*check).returncode == 0, f"{name} is healthy")
        self.assertTrue(all(started.runs() for started in running.values()))
        return list(running.values())

    def test_a_secured_cluster_survives_down_and_up_with_a_volume_lost(self) -> None:
        *nodes, assemble = self.up()
        nodes[0].run("kvcli", "-w", "all", "put", "greeting", "hello")
        with self.assertRaisesRegex(AssertionError, "exits with 7"):
            nodes[0].run("env", "-u", "STARLING_CLUSTER_KEY", "kvcli", "get", "greeting")
        nodes[0].run("kvcli", "user", "add", "guest", "--role", "monitor", "-o", "guest.login")
        for as_guest in (("env", "STARLING_LOGIN=guest.login", "kvcli"), ("kvcli", "--login", "guest.login")):
            with self.assertRaisesRegex(AssertionError, "exits with 7"):
                nodes[0].run(*as_guest, "get", "greeting")
        assemble.stop()
        self.assertEqual([node.stop() for node in nodes], [0, 0, 0])
        shutil.rmtree(self.root / "db-1")
        nodes = self.up()
        self.assertEqual(nodes[0].run("kvcli", "-r", "all", "get", "greeting").strip(), "hello")
        self.assertNotIn("did not end cleanly", nodes[1].log())

    def test_the_image_is_open_only_on_request_and_healthy_only_in_a_cluster(self) -> None:
        host, mounts = network.Host(self.root), {IMAGE["VOLUME"]: volume(self.root / "data")}
        self.assertEqual(Container(host, "closed", {}, mounts, IMAGE.command()).process.wait(harness.PATIENCE), 2)
        node = Container(host, "open", {"KVNODE_LISTEN_INSECURE": "true", "KVNODE_CLUSTER_INIT": "false",
                                        "KVNODE_LISTEN_HTTP": "0.0.0.0:8080", "KVNODE_SEEDS": "a:1"},
                         mounts, IMAGE.command())
        self.addCleanup(node.stop)
        self.wait_until(lambda: "listens for clients" in node.log())
        self.assertIn("KVNODE_SEEDS is not a setting", node.log())
        with self.assertRaisesRegex(AssertionError, "(?s)exits with 1.*503"):
            node.run(*HEALTH_CHECK)
        node.run("kvcli", "cluster", "init", f"{host.address}:4702")
        self.wait_until(lambda: node.run(*HEALTH_CHECK), tolerate=AssertionError)

    def test_flags_reach_the_node_and_the_health_check(self) -> None:
        node = Container(network.Host(self.root), "flags", {}, {IMAGE["VOLUME"]: volume(self.root / "data")},
                         IMAGE.command(["--listen.insecure=true", "--listen.http", "0.0.0.0:8080"]))
        self.wait_until(lambda: node.run(*HEALTH_CHECK), node.log, tolerate=AssertionError)
        node.run("curl", "-f", "http://127.0.0.1:8080/readyz")
        self.assertEqual(node.stop(), 0)

    def test_the_containers_and_volumes_keep_the_names_of_0_5_0(self) -> None:
        self.assertEqual(COMPOSE["name"], "container")  # 0.5.0 had no name, so Compose took the directory's
        self.assertCountEqual(SERVICES, ["key", "db-1", "db-2", "db-3", "assemble"])
        # A volume with a name of its own would ignore `-p`, and be shared by all projects.
        self.assertEqual(COMPOSE["volumes"], {"key": {}, "db-1": {}, "db-2": {}, "db-3": {}})

    def test_the_project_builds_the_image(self) -> None:
        build, = (service["build"] for service in SERVICES.values() if "build" in service)
        self.assertTrue((CONFIGS / build["context"] / build["dockerfile"]).samefile(CONFIGS / "Containerfile"))

    def test_the_scripts_pass_shellcheck(self) -> None:
        subprocess.run(["shellcheck", *(CONFIGS / "bin").iterdir()], check=True)

    def test_the_image_installs_every_library_that_the_programs_need(self) -> None:
        needed = re.findall(r"NEEDED.*\[(.*)\.so", execute("readelf", "-d", program("kvnode"), program("kvcli")))
        implied = ("libc", "libm", "libgcc_s", "libstdc++", "libcrypto", "libllhttp")  # Debian 12 compiles llhttp in
        packages = {"liblua5.1-bitop": "lua-bitop", "liblua5.1-c++": "liblua5.1-0"}  # the others have its name
        for library in (name for name in needed if name.startswith("lib") and name not in implied):
            self.assertIn(packages.get(library, library), (CONFIGS / "Containerfile").read_text())


if __name__ == "__main__":
    network.main("shellcheck --version", *NEEDS)

"""What `meson install` installs works where it lands: the programs with their configuration, and the client library."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile

import harness

BUILD = os.environ["BUILD"]
SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent


class Installed(harness.SystemTest):
    def setUp(self):
        super().setUp()
        self.at = pathlib.Path(tempfile.mkdtemp(prefix="starling-installed."))
        self.addCleanup(shutil.rmtree, self.at, ignore_errors=True)
        self.install()
        self.config = self.one("kvnode.toml")

    def install(self):
        self.run_it("meson", "install", "-C", BUILD, "--no-rebuild", DESTDIR=str(self.at))

    def run_it(self, *command, **environment):
        done = subprocess.run(command, env={**os.environ, **environment}, cwd=self.root, capture_output=True, text=True,
                              timeout=harness.PATIENCE)
        self.assertEqual(done.returncode, 0, f"{command}: {done.stdout}{done.stderr}")
        return done.stdout

    def one(self, name):
        """The only file of that name."""
        found = list(self.at.rglob(name))
        self.assertEqual(len(found), 1, f"{name}: {found}")
        return found[0]

    def program(self, name):
        return next(path for path in self.at.rglob(name) if path.parent.name == "bin")

    def start_node(self):
        """On ports and a directory of the test; all else is the installed configuration's."""
        node = self.node("installed", program=str(self.program("kvnode")))
        node.config = self.config
        node.start("ready:")
        return f"{node.client[0]}:{node.client[1]}"

    def test_the_programs_serve_with_the_installed_configuration(self):
        node = self.start_node()
        self.run_it(str(self.program("kvcli")), "-n", node, "put", "greeting", "hello")
        self.assertEqual(self.run_it(str(self.program("kvcli")), "-n", node, "get", "greeting"), "hello\n")
        self.run_it(str(self.program("kvbench")), "--help")

    def test_kvchaos_runs_the_programs_beside_it_and_leaves_nothing_there(self):
        elsewhere = {"KVNODE": "", "KVBENCH": "", "KVCLI": "", "KVCHECK": "", "BUILD": "",
                     "PYTHONDONTWRITEBYTECODE": ""}
        kvchaos = str(self.program("kvchaos"))
        self.assertEqual(self.run_it(kvchaos, "--version", **elsewhere).split()[0], "kvchaos")
        self.run_it(kvchaos, "storm", "--keys", "300", "--rate", "50", "--time", "1", **elsewhere)
        verdict = self.run_it(kvchaos, "--faults", "none", "--workloads", "plain", "--time", "2", **elsewhere)
        self.assertIn("PASSED", verdict)
        self.assertEqual(list(self.at.rglob("__pycache__")), [])

    def test_shells_and_man_find_what_explains_the_programs(self):
        self.assertEqual(self.one("_kvcli").parent.parent.name, "zsh")
        self.assertEqual(self.one("kvcli.fish").parent.name, "vendor_completions.d")
        self.assertTrue((self.one("kvcli.fish").parents[2] / "bash-completion/completions/kvcli").is_file())
        for page in ("kvnode.1", "kvcli.1", "kvbench.1", "kvchaos.1", "kvnode.toml.5"):
            self.assertEqual(self.one(page).parent.name, f"man{page[-1]}")

    def test_the_service_names_what_is_installed(self):
        unit = self.one("kvnode.service").read_text()
        start = next(line for line in unit.splitlines() if line.startswith("ExecStart="))
        program, flag, config = start.removeprefix("ExecStart=").split()
        self.assertEqual((self.at / program[1:], flag, self.at / config[1:]),
                         (self.program("kvnode"), "--config", self.config))
        self.assertIn('data_dir = "/var/lib/starling"', self.config.read_text())

    def test_another_installation_leaves_the_configuration_alone(self):
        self.config.write_text("# mine\n")
        self.install()
        self.assertEqual(self.config.read_text(), "# mine\n")

    def test_a_program_elsewhere_is_built_with_the_library(self):
        library = self.one("starling.pc").parent.parent
        flags = self.run_it("pkg-config", "--cflags", "--libs", "starling",
                            PKG_CONFIG_LIBDIR=str(library / "pkgconfig"), PKG_CONFIG_SYSROOT_DIR=str(self.at)).split()
        shutil.copy(SOURCE / "docs/examples/example.cpp", self.root)
        self.run_it("g++", "-std=c++20", "example.cpp", *flags, "-o", "example")
        said = self.run_it("./example", self.start_node(), LD_LIBRARY_PATH=str(library))
        self.assertIn('resolved: "bread, milk, eggs"', said)

    def test_a_server_without_the_tools_needs_nothing_of_theirs(self):
        self.run_it("meson", "setup", str(self.root / "build"), str(SOURCE), "-Dtools=false")
        about = json.loads(self.run_it("meson", "introspect", "--dependencies", "--targets", "build"))
        self.assertTrue({"libedit", "doctest"}.isdisjoint(each["name"] for each in about["dependencies"]))
        installed = {each["name"] for each in about["targets"] if each["installed"]}
        self.assertEqual(installed, {"kvnode", "kvnode.1", "kvnode.toml.5", "starling"})


if __name__ == "__main__":
    harness.main()

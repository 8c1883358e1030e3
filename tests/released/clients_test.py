"""Clients that were written for the release: their sources beside this have not changed, and go on working."""

import os
import pathlib
import shutil
import subprocess
import sys
import tarfile

import two_releases

import strangers_test
from lab.npm import compile_package

RELEASE = pathlib.Path(__file__).parent / "fbcf285"
strangers_test.HERE = RELEASE


class Strangers(strangers_test.Strangers):
    """As in the system tests, with the clients of the release."""


class Library(two_releases.harness.SystemTest):
    def test_the_example_compiles_with_todays_library_and_runs(self):
        addresses = ",".join(f"{node.client[0]}:{node.client[1]}" for node in self.cluster())
        done = subprocess.run([os.environ["RELEASED_EXAMPLE"], addresses], capture_output=True, text=True,
                              timeout=two_releases.harness.PATIENCE)
        self.assertEqual(done.returncode, 0, done.stderr)
        said = done.stdout.splitlines()
        self.assertIn(said.pop(2), ['the siblings: "bread, milk" "bread, eggs"',
                                    'the siblings: "bread, eggs" "bread, milk"'])
        self.assertEqual(said, [
            'after the first put: "bread"',
            "after two concurrent puts the key has 2 siblings",
            'resolved: "bread, milk, eggs"',
            'read from one replica: "bread, milk, eggs"',
            "keys that begin with a: 2",
            "after the remove: not there",
        ])


class PythonPackage(two_releases.harness.SystemTest):
    def test_a_program_for_the_released_package_runs_with_it_and_with_every_later_one(self) -> None:
        address = "{}:{}".format(*self.cluster()[0].client)
        releases = [RELEASE.with_name(name) for name in ("30bae78", "6c04796", "795c022", "4ca82b0")]
        packages = [self.root / release.name for release in releases] + [two_releases.programs.ROOT / "src/python"]
        for release, package in zip(releases, packages):
            with tarfile.open(release / "python.tar.xz") as archive:
                archive.extractall(package)
        for index, release in enumerate(releases):
            for package in packages[index:]:
                bucket = f"{release.name}-{package.name}"
                subprocess.run([sys.executable, release / "python_program.py", address, bucket], check=True,
                               env={**os.environ, "PYTHONPATH": str(package)}, timeout=two_releases.harness.PATIENCE)


class TypeScriptPackage(two_releases.harness.SystemTest):
    def test_a_program_for_the_released_package_runs_with_it_and_with_todays(self) -> None:
        address = f"127.0.0.1:{next(two_releases.harness.PORTS)}"
        self.lone_node(listen__http=address)
        release = RELEASE.with_name("4ca82b0")
        with tarfile.open(release / "typescript.tar.xz") as archive:
            archive.extractall(self.root / "released/node_modules/starling-kv")
        compile_package()
        (self.root / "today/node_modules").mkdir(parents=True)
        (self.root / "today/node_modules/starling-kv").symlink_to(two_releases.programs.ROOT)
        for name in "released", "today":
            program = shutil.copy(release / "typescript_program.mjs", self.root / name)
            subprocess.run(["node", program, address, name], check=True, timeout=two_releases.harness.PATIENCE)


if __name__ == "__main__":
    two_releases.harness.main()

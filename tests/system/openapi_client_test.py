"""A node's /openapi.json passes a validator, and a client that is generated from it works."""

import re
import shutil
import subprocess
import unittest
import urllib.request
from pathlib import Path

import harness
import openapi_checker
from lab.npm import MODULES, tool

HERE = Path(__file__).resolve().parent


def example_of_the_guide():
    guide = (HERE.parents[1] / "docs/develop/http.md").read_text()
    return re.search(r"## Generating a client.*?```ts\n(.*?)```", guide, re.S)[1]


class GeneratedClient(harness.SystemTest):
    def run_program(self, *words):
        done = subprocess.run(words, cwd=self.root, capture_output=True, text=True, timeout=5 * harness.PATIENCE)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_it_compiles_strictly_and_works(self):
        address = f"127.0.0.1:{next(harness.PORTS)}"
        self.lone_node(listen__http=address)
        urllib.request.urlretrieve(f"http://{address}/openapi.json", self.root / "openapi.json")
        self.run_program(tool("validate-api"), "openapi.json")
        self.run_program(tool("openapi-ts"), "-i", "./openapi.json", "-o", "starling")
        (self.root / "guide.ts").write_text(example_of_the_guide().replace("localhost:4703", address))
        shutil.copy(HERE / "openapi_client.ts", self.root)
        self.run_program(tool("tsc"), "--strict", "--skipLibCheck", "--target", "es2025", "--module", "nodenext",
                         "--types", "node", "--typeRoots", MODULES / "@types", "openapi_client.ts")
        self.run_program("node", "openapi_client.js")


class Names(unittest.TestCase):
    def test_each_operation_has_a_tag_and_a_name_of_its_own(self):
        tags = [[tag["name"]] for tag in openapi_checker.DESCRIPTION["tags"]]
        names = set()
        for _, _, operation in openapi_checker.operations():
            self.assertIn(operation["tags"], tags)
            self.assertRegex(operation["operationId"], r"^[a-z]+([A-Z][a-z0-9]+)+$")
            self.assertNotIn(operation["operationId"], names)
            names.add(operation["operationId"])


if __name__ == "__main__":
    harness.main()

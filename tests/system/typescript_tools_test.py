"""The packed TypeScript package under the tools and libraries of applications, which come from the npm registry."""

import json
import os
import re
import shutil
import subprocess
import tempfile
import urllib.request
from pathlib import Path

import harness
import secured
from lab.npm import MODULES, tool
from lab.programs import SOURCE

PNPM = "pnpm@12.32.0"
ESBUILD = "esbuild@0.28.2"
LIBRARIES = ("express@5.3.0", "express-session@1.19.0", "keyv@6.3.0", "@types/express@5", "@types/express-session@1")
NEXT_14 = ("next@14.2", "react@18", "react-dom@18")  # caches every fetch by default
NEXT = ("next@16.5.3", "react@19", "react-dom@19")

CASES = SOURCE / "tests/system/typescript"
ENVIRONMENT = {**os.environ, "NEXT_TELEMETRY_DISABLED": "1", "npm_config_prefer_offline": "true",
               "npm_config_audit": "false", "npm_config_update_notifier": "false"}
ERRORS = "Refused 1111000\n" * 3 + "InDoubt LockLost BatchFailed StarlingError true false\n"
# No page asks Next.js to render it for each request, except that `late` reads its query.
NEXT_APP = {
    "db.js": 'import { Client } from "starling-kv"; export const db = new Client(process.env.NODES);',
    "layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    "page.js": 'import { db } from "./db"; export default async () => <p>{`[[${await db.get("price")}]]`}</p>;',
    "batch/page.js": """import { db } from "../db";
        export default async () => <p>{`[[${(await Promise.all([db.get("other"), db.get("price")]))[1]}]]`}</p>;""",
    "fetch/page.js": """import { Client } from "starling-kv";
        export default async () => <p>{`[[${await new Client(process.env.NODES, { fetch }).get("price")}]]`}</p>;""",
    "route/route.js": """import { db } from "../db";
        export const GET = async () => new Response(`[[${(await db.getMany(["price"])).get("price")}]]`);""",
    "secured/page.js": """import { Client } from "starling-kv";
        const db = new Client(process.env.SECURED, { login: process.env.LOGIN });
        export default async () => <p>{`[[${await db.get("price")}]]`}</p>;""",
    "late/page.js": """import { Client } from "starling-kv";
        export default async function Page({ searchParams }) {
          const { key } = await searchParams;
          return <p>{`[[${await new Client(process.env.NODES).get(key)}]]`}</p>;
        }""",
}


def execute(folder, *words, **variables):
    """Returns all output of a command that must succeed."""
    done = subprocess.run(words, cwd=folder, env={**ENVIRONMENT, **variables}, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=600)
    assert done.returncode == 0, f"{words}\n{done.stdout}"
    return done.stdout


class Tools(secured.SecuredTest):
    @classmethod
    def setUpClass(cls):
        cls.checkout = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="starling-package.")))
        shutil.copytree(SOURCE / "src/typescript", cls.checkout / "src/typescript")
        shutil.copy(SOURCE / "package.json", cls.checkout)
        execute(cls.checkout, "sh", "-ec", "npm install --ignore-scripts; npm pack")
        [cls.tarball] = cls.checkout.glob("*.tgz")

    def setUp(self):
        super().setUp()
        self.project = self.root / "project"
        shutil.copytree(CASES / "installed", self.project)
        (self.project / "package.json").write_text("{}")

    def execute(self, *words, **variables):
        return execute(self.project, *words, **variables)

    def pnpm_add(self, *packages):
        self.execute("npx", "--yes", PNPM, "add", self.tarball, *packages)

    def check_types(self, *arguments):
        self.execute(tool("tsc"), "--strict", "--lib", "es2025", "--typeRoots", MODULES / "@types", "--types", "node",
                     *arguments)

    def test_the_tarball_has_no_install_script(self):
        self.assertNotIn("script", self.execute("npm", "install", self.tarball))
        scripts = json.loads((self.project / "node_modules/starling-kv/package.json").read_text())["scripts"]
        self.assertFalse({"preinstall", "install", "postinstall", "prepare"} & set(scripts))
        self.assertEqual((self.checkout / "package.json").read_text(), (SOURCE / "package.json").read_text())

    def test_import_and_require_under_pnpm(self):
        self.pnpm_add()
        address = self.lone_node(secured=False).http
        # Without require(esm), as under Jest, a program has both builds at once.
        for flag in "--require-module", "--no-require-module":
            self.assertEqual(self.execute("node", flag, "errors.mjs", address), ERRORS)
        for name in "types.mts", "types.cts":
            (self.project / name).write_text('import { Client } from "starling-kv"; new Client().get("k");')
        self.check_types("--module", "node16", "--noEmit", "types.mts", "types.cts")

    def test_minified_bundles_of_esbuild(self):
        self.execute("npm", "install", "--ignore-scripts", self.tarball, ESBUILD)
        address = self.lone_node(secured=False).http
        for form, bundle in ("esm", self.root / "out.mjs"), ("cjs", self.root / "out.cjs"):
            with self.subTest(form):
                self.execute("npx", "esbuild", "errors.mjs", "--bundle", "--minify", "--platform=node",
                             f"--format={form}", f"--outfile={bundle}")
                self.assertEqual(self.execute("node", bundle, address), ERRORS)

    def test_the_adapters_and_their_guide(self):
        self.pnpm_add(*LIBRARIES)
        addresses = [node.http for node in self.cluster(secured=False)]
        guide = (SOURCE / "docs/develop/typescript.md").read_text()
        section = re.search(r"\n## Sessions and caches\n.*?\n## ", guide, re.DOTALL)[0]
        code = "".join(re.findall(r"```js\n(.*?)```", section, re.DOTALL)).replace("127.0.0.1:4703", addresses[0])
        (self.project / "guide.mts").write_text(code + "export { app, cache, db };")
        self.check_types("--module", "nodenext", "--skipLibCheck", "guide.mts")
        shutil.copy(CASES / "support.mjs", self.project)
        print(self.execute("node", "--test-reporter=spec", "adapters.mjs", SESSION_SECRET="secret",
                           NODES=json.dumps([{"address": address} for address in addresses])))

    def test_next_14_shows_the_last_write(self):
        self.check_next(NEXT_14)

    def test_next_shows_the_last_write(self):
        self.check_next(NEXT)

    def check_next(self, packages):
        self.pnpm_add(*packages)
        for name, code in NEXT_APP.items():
            (self.project / "app" / name).parent.mkdir(exist_ok=True)
            (self.project / "app" / name).write_text(code)
        node, locked = self.lone_node(secured=False), self.lone_node("locked")
        login = self.add_user(locked, "shop", "--write-all")
        variables = {"NODES": node.http, "SECURED": locked.http, "LOGIN": str(login.path)}
        command = ["node", "node_modules/next/dist/bin/next"]
        port, log = str(next(harness.PORTS)), self.root / "next.log"
        self.execute(*command, "build", **variables)
        server = self.enterContext(subprocess.Popen(
            [*command, "start", "-H", "127.0.0.1", "-p", port], cwd=self.project, env={**ENVIRONMENT, **variables},
            stdout=self.enterContext(log.open("w"))))
        self.addCleanup(server.kill)
        self.wait_until(lambda: "Ready" in log.read_text(), "Next.js is ready")
        browser = urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def shown(path):
            with browser.open(f"http://127.0.0.1:{port}{path}", timeout=harness.PATIENCE) as page:
                return re.search(r"\[\[(\w+)\]\]", page.read().decode())[1]

        for value in "10", "11", "undefined":
            write = ["delete", "price"] if value == "undefined" else ["put", "--replace", "price", value]
            self.run_kvcli("-n", node.address, *write)
            self.kvcli(locked, *write, login=login)
            paths = "/", "/batch", "/fetch", "/route", "/secured", "/late?key=price"
            self.assertEqual([shown(path) for path in paths], [value] * len(paths))


if __name__ == "__main__":
    harness.main()

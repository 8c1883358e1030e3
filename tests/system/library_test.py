"""Builds docs/examples/example.cpp against the client library in each way that docs/develop/cpp.md shows.

Each is in a folder of its own outside of this repository, of another language standard than the library's, and takes
warnings for errors.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import tempfile

import harness

SOURCE = pathlib.Path(__file__).resolve().parent.parent.parent
PAGE = (SOURCE / "docs/develop/cpp.md").read_text()
STRICT = "-Wall -Wextra -Wshadow -Wconversion -Wpedantic -Werror"
QUICKLY = "-g0 -O0"  # other tests use the optimised library


def shown(language, words):
    """The page's only piece of that language which has the words."""
    piece, = (piece for piece in re.findall(rf"```{language}\n(.*?)```", PAGE, re.DOTALL) if words in piece)
    return piece


def run(*command, cwd, **environment):
    done = subprocess.run(command, env={**os.environ, **environment}, cwd=cwd, capture_output=True, text=True,
                          timeout=harness.PATIENCE * 5)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


class ClientLibrary(harness.SystemTest):
    @classmethod
    def setUpClass(cls):
        cls.at = pathlib.Path(tempfile.mkdtemp(prefix="starling-library."))
        cls.addClassCleanup(shutil.rmtree, cls.at, ignore_errors=True)
        # The compiler cache knows what it has compiled in the folder of another run.
        cls.cached = {"CCACHE_BASEDIR": str(cls.at), "CCACHE_NOHASHDIR": "1"}
        if shutil.which("ccache"):
            cls.cached["CMAKE_CXX_COMPILER_LAUNCHER"] = "ccache"
        cls.make_repository()
        cls.install()

    @classmethod
    def make_repository(cls):
        """It has the present state of this one, but for what a client has no use for."""
        cls.repository = cls.at / "repository"
        cls.repository.mkdir()
        for name in ("CMakeLists.txt", "meson.build", "meson_options.txt", "include", "src", "subprojects"):
            copy = shutil.copytree if (SOURCE / name).is_dir() else shutil.copy
            copy(SOURCE / name, cls.repository / name)
        run("git", "init", "--quiet", "--initial-branch=main", cwd=cls.repository)
        run("git", "add", ".", cwd=cls.repository)
        run("git", "-c", "user.name=A test", "-c", "user.email=test@starling.invalid", "commit", "--quiet",
            "--message=The client library", cwd=cls.repository)

    @classmethod
    def install(cls):
        _, *commands = shown("sh", "-Dserver=false").replace("sudo ", "").splitlines()
        cls.installed = cls.at / "installed"
        run("sh", "-ec", "\n".join(commands), cwd=cls.repository, DESTDIR=str(cls.installed), CXXFLAGS=QUICKLY,
            **cls.cached)
        cls.library = next(cls.installed.rglob("libstarling.so")).parent
        # How other builds find it.
        cls.there = {"PKG_CONFIG_PATH": str(cls.library / "pkgconfig"), "PKG_CONFIG_SYSROOT_DIR": str(cls.installed),
                     "CMAKE_PREFIX_PATH": str(next(cls.installed.rglob("include")).parent)}

    def setUp(self):
        super().setUp()
        self.project = self.at / self._testMethodName
        self.project.mkdir()
        shutil.copy(SOURCE / "docs/examples/example.cpp", self.project / "main.cpp")

    def run_it(self, *command, **environment):
        return run(*command, cwd=self.project, CXXFLAGS=f"{STRICT} {QUICKLY}", **self.cached, **environment)

    def check(self, program, **environment):
        """The program writes, resolves and removes on a real node."""
        host, port = self.lone_node().client
        said = self.run_it(program, f"{host}:{port}", **environment)
        self.assertIn('resolved: "bread, milk, eggs"\n', said)
        self.assertIn("keys that begin with a: 2\n", said)
        self.assertIn("after the remove: not there\n", said)

    def build_with_cmake(self, lists, **environment):
        (self.project / "CMakeLists.txt").write_text(lists)
        self.run_it("cmake", "-S", ".", "-B", "build", "-G", "Ninja", **environment)
        self.run_it("cmake", "--build", "build")

    def build_with_meson(self, **environment):
        (self.project / "meson.build").write_text(shown("meson", "dependency('starling')"))
        self.run_it("meson", "setup", "build", "--werror", **environment)
        self.run_it("meson", "compile", "-C", "build")

    def from_repository(self, piece):
        return piece.replace("https://git.example/starling.git", f"file://{self.repository}")

    def test_the_library_alone_needs_nothing_of_the_server(self):
        found = json.loads(self.run_it("meson", "introspect", "--dependencies", str(self.repository / "build-library")))
        self.assertLessEqual({each["name"] for each in found}, {"libuv", "libxxhash", "openssl", "threads"})

    def test_the_shared_library_shows_its_own_names_only(self):
        names = self.run_it("nm", "--dynamic", "--defined-only", "--demangle", "--format=posix",
                            str(self.library / "libstarling.so")).splitlines()
        self.assertIn("starling::api::Client::open(", "".join(names))
        self.assertEqual([name for name in names if "starling::api::" not in name], [])

    def test_pkg_config_gives_the_shared_library(self):
        self.run_it("sh", "-ec", shown("sh", "pkg-config --cflags").replace("g++", f"g++ {STRICT}"), **self.there)
        self.check("./shop", LD_LIBRARY_PATH=str(self.library))

    def test_the_first_program_of_the_page_prints_its_value(self):
        address = "{}:{}".format(*self.lone_node().client)
        (self.project / "main.cpp").write_text(shown("cpp", "int main()").replace("127.0.0.1:4701", address))
        self.run_it("sh", "-ec", shown("sh", "pkg-config --cflags"), **self.there)
        self.assertEqual(self.run_it("./shop", LD_LIBRARY_PATH=str(self.library)), "hello\n")

    def test_pkg_config_gives_the_static_library_and_what_it_needs(self):
        flags = self.run_it("pkg-config", "--static", "--cflags", "--libs", "starling", **self.there)
        flags = flags.replace("-lstarling", "-l:libstarling.a")
        self.run_it("g++", "-std=c++20", "main.cpp", "-o", "shop", *flags.split())
        self.check("./shop")

    def test_cmake_finds_the_package(self):
        self.build_with_cmake(shown("cmake", "find_package(starling"), **self.there)
        self.check("build/shop")

    def test_cmake_finds_the_static_library(self):
        lists = shown("cmake", "find_package(starling").replace("starling::starling", "starling::static")
        self.build_with_cmake(lists, **self.there)
        self.check("build/shop")

    def test_meson_finds_the_dependency(self):
        self.build_with_meson(**self.there)
        self.check("build/shop", LD_LIBRARY_PATH=str(self.library))

    def test_cmake_fetches_the_library_from_a_repository(self):
        self.build_with_cmake(self.from_repository(shown("cmake", "FetchContent")))
        self.check("build/shop")

    def test_meson_fetches_the_library_from_a_repository(self):
        (self.project / "subprojects").mkdir()
        (self.project / "subprojects/starling.wrap").write_text(self.from_repository(shown("ini", "wrap-git")))
        self.build_with_meson()
        self.check("build/shop")


if __name__ == "__main__":
    harness.main()

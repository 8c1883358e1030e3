"""The sdist, and the wheel built from it, carry the licence and the README."""

import shutil
import subprocess
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


def build(kind, source):
    program = f"from setuptools import build_meta; build_meta.build_{kind}('dist')"
    subprocess.run([sys.executable, "-c", program], cwd=source, check=True, stdout=subprocess.DEVNULL)
    [built] = (source / "dist").iterdir()
    return built


class Package(unittest.TestCase):
    def test_licence_and_readme(self):
        licence, readme = (ROOT / "LICENSE").read_bytes(), (ROOT / "src/python/README.md").read_bytes()
        work = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "src/python", work / "source")
        shutil.unpack_archive(build("sdist", work / "source"), work / "sdist")
        [sdist] = (work / "sdist").iterdir()
        self.assertEqual((sdist / "LICENSE").read_bytes(), licence)
        self.assertEqual((sdist / "README.md").read_bytes(), readme)
        with zipfile.ZipFile(build("wheel", sdist)) as wheel:
            files = {Path(name).name: wheel.read(name) for name in wheel.namelist()}
        self.assertEqual(files["LICENSE"], licence)
        self.assertIn(readme, files["METADATA"])
        self.assertIn(b"MIT License", files["METADATA"])


if __name__ == "__main__":
    unittest.main()

"""Finds the programs of Prometheus."""

import functools
import pathlib
import shutil
import subprocess
import tempfile
import unittest


@functools.cache
def _unpacked() -> tempfile.TemporaryDirectory[str]:
    """Unpacks Debian's package, which would start a service if it were installed. The files last until the exit."""
    into = tempfile.TemporaryDirectory()
    fetched = subprocess.run(["apt-get", "download", "-q", "prometheus"], cwd=into.name, capture_output=True, text=True)
    if fetched.returncode != 0:
        raise unittest.SkipTest(f"Debian's package of Prometheus cannot be fetched: {fetched.stderr}")
    subprocess.run(["dpkg-deb", "-x", *pathlib.Path(into.name).glob("prometheus_*.deb"), into.name], check=True)
    return into


def program(name: str) -> str:
    """Returns the path of prometheus or promtool."""
    return shutil.which(name) or f"{_unpacked().name}/usr/bin/{name}"

"""Finds other stores' programs, or unpacks their Debian packages into a private folder.

Nothing is installed, so no service is started or disturbed.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from lab.programs import SOURCE

FOLDER = SOURCE / os.environ.get("BUILD", "build") / "others"


def program(name: str, package: str) -> str:
    """Returns the program's path, fetching it on first use."""
    unpacked = FOLDER / package / "usr/bin" / name
    found = shutil.which(name) or (str(unpacked) if unpacked.exists() else None)
    if not found:
        fetch(name, package)
    return found or str(unpacked)


def environment(path: str) -> dict[str, str]:
    """Returns an environment in which an unpacked program finds its libraries."""
    if not path.startswith(str(FOLDER)):
        return dict(os.environ)
    libraries = sorted({str(file.parent) for file in (pathlib.Path(path).parent.parent / "lib").rglob("*.so*")})
    return {**os.environ, "LD_LIBRARY_PATH": ":".join(libraries)}


def fetch(name: str, package: str) -> None:
    """Unpacks a Debian package and its missing dependencies."""
    if not shutil.which("apt-get") or not shutil.which("dpkg-deb"):
        sys.exit(f"compare: there is no {name}, and no Debian to take it from: "
                 "install it, or leave it out with --stores")
    print(f"compare: fetching {package} from Debian; it is not installed, only unpacked", file=sys.stderr, flush=True)
    FOLDER.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=FOLDER) as folder:
        if not download(package, folder):
            if os.geteuid() != 0:
                sys.exit(f"compare: {package} cannot be fetched. 'apt-get update' as root may help, "
                         f"or 'apt install {package}'; --stores leaves it out")
            subprocess.run(["apt-get", "update", "-q"], check=False, stdout=sys.stderr)
            if not download(package, folder):
                sys.exit(f"compare: {package} cannot be fetched; --stores leaves it out")
        unpacked = pathlib.Path(folder) / "root"
        for file in pathlib.Path(folder).glob("*.deb"):
            subprocess.run(["dpkg-deb", "-x", file, unpacked], check=True)
        link = unpacked / "usr/bin" / name
        if link.is_symlink() and not link.exists():  # redis-server links into redis-tools, which may be installed
            (link.parent / link.readlink()).symlink_to("/usr/bin" / link.readlink())
        unpacked.rename(FOLDER / package)


def download(package: str, folder: str) -> bool:
    plan = subprocess.run(["apt-get", "-s", "install", "--no-install-recommends", package],
                          capture_output=True, text=True, check=False)
    missing = re.findall(r"^Inst (\S+)", plan.stdout, re.MULTILINE)
    return package in missing and subprocess.run(
        ["apt-get", "download", "-q", "-o", "APT::Sandbox::User=root", *missing],
        cwd=folder, stdout=subprocess.DEVNULL, check=False).returncode == 0

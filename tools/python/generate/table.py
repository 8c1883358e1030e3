"""Reads the method table of src/protocol."""

import json
import os
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from types import SimpleNamespace as Row
from typing import Any

ROOT = Path(__file__).resolve().parents[3]


def enumerators() -> dict[str, list[str]]:
    """Returns the names of each enum's values, which C++ cannot print, by the enum's name in lower case."""
    code = re.sub(r"//.*", "", "".join(header.read_text() for header in ROOT.glob("src/protocol/*.hpp")))
    return {name.lower(): re.findall(r"\w+", body) for name, body in re.findall(r"enum class (\w+).*{([^}]*)}", code)}


def read_methods() -> list[Row]:
    """Compiles and runs dump.cpp. Returns rows with the members that it prints."""
    names = enumerators()

    def row(members: dict[str, Any]) -> Row:
        return Row(**{key: names[key][value] if key in names else value for key, value in members.items()})

    with tempfile.TemporaryDirectory() as directory:
        subprocess.run([*shlex.split(os.environ.get("CXX", "c++")), "-std=c++2b", "-Isrc",
                        Path(__file__).with_name("dump.cpp"), "-o", f"{directory}/dump"], cwd=ROOT, check=True)
        return json.loads(subprocess.check_output(f"{directory}/dump"), object_hook=row)

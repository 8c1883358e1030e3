"""Finds out how a kvnode was built."""

import json
import pathlib
import platform
import re

from lab.programs import execute

# Meson's options that affect the code, as tools/setup sets them.
DEFAULT_OPTIONS = {"optimization": "2", "unity": "on", "unity_size": 100, "b_lto": False, "b_pgo": "off",
                   "b_ndebug": "false", "b_coverage": False, "b_sanitize": "none", "fuzzers": False,
                   "cpp_debugstl": False, "cpp_args": [], "cpp_link_args": []}


def changed_options(kvnode: str) -> dict[str, object] | None:
    """Returns the options that differ from the default build, or None if the program is not in a build directory."""
    path = pathlib.Path(kvnode).resolve().parent.parent / "meson-info/intro-buildoptions.json"
    if not path.exists():
        return None
    options = {option["name"]: option["value"] for option in json.loads(path.read_text())}
    return {name: options[name] for name, default in DEFAULT_OPTIONS.items() if options.get(name, default) != default}


def is_profile_guided(kvnode: str) -> bool:
    return (changed_options(kvnode) or {}).get("b_pgo") == "use"


def platform_of(kvnode: str) -> dict[str, str]:
    """Returns the other conditions that decide which instructions the program executes under callgrind.

    The processor's model is not among them, because valgrind presents the same model on all that have AVX2.
    """
    headers = execute("readelf", "--dynamic", "--string-dump=.comment", kvnode)
    compiler = re.search(r"(clang) version (\d+\.\d+)", headers) or re.search(r"(GCC): \(.*\) (\d+\.\d+)", headers)
    has_avx2 = "avx2" in pathlib.Path("/proc/cpuinfo").read_text().split()
    return {"processor": platform.machine() + (" with AVX2" if has_avx2 else ""),
            "compiler": " ".join(compiler.groups()) if compiler else "unknown",
            "C library": " ".join(platform.libc_ver()),
            "allocator": "jemalloc" if "libjemalloc" in headers else "malloc"}

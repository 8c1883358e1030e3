"""Runs nodes under callgrind, and reads their instructions and allocations from its profiles.

Callgrind makes a node much slower. Its clocks are therefore slowed too, by preload.c, so that hedges, timers and
background work keep their natural share of the instructions.
"""

import ctypes
import mmap
import os
import pathlib
import re
import shutil
import time
from collections.abc import Callable

from lab.nodes import Node, wait_until
from lab.programs import execute

ALLOCATOR = re.compile(r"operator new.*|malloc|calloc|realloc|aligned_alloc|posix_memalign")
# A caller or a callee, whose name follows only the first use of its number; or the calls from one to the other.
RECORD = re.compile(r"\n(c?fn|calls)=\(?(\d+)\)? ?(.*)")
# Callgrind counts each byte of `rep movsb` as an instruction, so the C library must not use it for long strings.
TUNABLES = ":".join(f"glibc.cpu.x86_rep_{name}_threshold={1 << 30}" for name in ("movsb", "stosb"))


class Control(ctypes.Structure):
    """The memory that is shared with one node. See preload.c."""

    _fields_ = [(name, ctypes.c_int64) for name in ("slow_since", "requested", "completed")]


def read_profile(text: str) -> tuple[int, int]:
    """Returns the instructions and the allocations. A `new` that calls `malloc` is one allocation."""
    instructions = int(text.partition("\ntotals:")[2] or 0)
    if not instructions:
        raise AssertionError("a profile of callgrind has no counts: check that its disk has free space")
    allocators: set[str] = set()
    is_allocator = {}
    allocations = 0
    for kind, number, name in RECORD.findall(text):
        if kind != "calls":
            if ALLOCATOR.fullmatch(name):
                allocators.add(number)
            is_allocator[kind] = number in allocators
        elif is_allocator["cfn"] and not is_allocator["fn"]:
            allocations += int(number)
    return instructions, allocations


class Callgrind:
    def __init__(self, directory: pathlib.Path):
        if not shutil.which("valgrind"):
            raise AssertionError("counting needs valgrind; on Debian, 'apt install valgrind' brings it")
        self.library = directory.resolve() / "preload.so"
        self.controls: dict[Node, Control] = {}
        execute("gcc", "-O2", "-shared", "-fPIC", pathlib.Path(__file__).with_name("preload.c"), "-o", self.library)

    def wrap(self, node: Node) -> None:
        """Makes the node start under callgrind, which counts nothing yet.

        The node inherits no environment. The test runner, for one, makes the allocator fill all memory with junk,
        which adds a sixth to the counts.
        """
        with open(node.directory / "control", "w+b") as file:
            file.truncate(ctypes.sizeof(Control))
            self.controls[node] = Control.from_buffer(mmap.mmap(file.fileno(), 0))
        node.wrapper = [
            "env", "--ignore-environment", f"PATH={os.environ['PATH']}", f"LD_PRELOAD={self.library}",
            f"COUNTS_CONTROL={file.name}", f"GLIBC_TUNABLES={TUNABLES}",
            "valgrind", "--quiet", "--tool=callgrind", "--instr-atstart=no", "--vgdb=no", "--fair-sched=yes",
            f"--callgrind-out-file={node.directory}/profile"]

    def slow_clocks(self) -> None:
        since = time.monotonic_ns() + 500_000_000  # ahead, so that no node sees its clock go back
        for control in self.controls.values():
            control.slow_since = since
        time.sleep(0.5)

    def next_profile(self, wake: Callable[[], object]) -> list[pathlib.Path]:
        """Starts a profile in each node, and returns the files of the previous ones. `wake` turns all event loops."""
        for control in self.controls.values():
            control.requested += 1
        wake()
        wait_until(lambda: all(control.completed == control.requested for control in self.controls.values()),
                   "callgrind has written its profiles", every=0.01)
        return [node.directory / f"profile.{control.completed - 1}" for node, control in self.controls.items()
                if control.completed > 1]

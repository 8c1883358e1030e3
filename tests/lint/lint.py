#!/usr/bin/python3
"""Keeps the house in shape: reads every source file and fails on what the architecture does not allow.

    lint.py ROOT            checks the tree
    lint.py --self-test     plants one violation of each rule and expects it to be found

Rules: a third-party header stays in its room; the core has no
clock, thread, random device or unordered iteration; files and functions stay small; no tabs, no TODO left.
Includes have no cycle, and match the architecture page (includes.py).
Links and mentions of pages lead somewhere, and the manual's index is complete (links.py).
Files that may be compiled together agree on their names (together.py).
No MessagePack map has a size that is counted by hand.
No message advises to empty a data directory (advice.py).
System tests have no bare sleep (sleeps.py).
The Python packages have no import cycle, and only lab starts nodes (packages.py).
"""

import re
import sys
from pathlib import Path

from advice import unsafe_advice
from includes import INCLUDE_EXAMPLES, PAGE, check_includes, including, misjudged_include_examples
from links import LINK_EXAMPLES, check_links, misjudged_link_examples, read_tree
from packages import PACKAGE_EXAMPLES, check_packages
from sleeps import SLEEP_EXAMPLES, check_sleeps
from together import check_together

# Storage has two sides: the values that the core exchanges with it, and the engines that drivers own.
STORAGE_VALUES = {"storage/commands.hpp", "storage/healing_commands.hpp", "storage/merkle_tree.hpp",
                  "storage/boot_record.hpp", "storage/transient_records.hpp", "storage/fork_records.hpp",
                  "storage/write_memory.hpp", "storage/feed_commands.hpp", "storage/changes/written.hpp",
                  "storage/known_rows.hpp", "storage/bucket_size.hpp", "storage/item_scan.hpp"}
MAY_INCLUDE_ENGINES = {"storage", "runtime", "sim", "tools", "tests"}

THIRD_PARTY = [  # (header pattern, where it may be included)
    (r"sqlite3\.h", ("src/storage/sqlite/", "src/sim/vfs/", "tests/unit/storage/")),
    (r"uv\.h", ("src/runtime/", "src/client/")),
    (r"msgpack.*", ("src/format/", "src/wire/", "src/gateway/", "tests/unit/wire/", "tests/unit/gateway/")),
    (r"roaring/.*", ("src/causal/", "src/repair/", "src/precompiled/")),
    (r"spdlog/.*", ("src/runtime/", "tools/")),
    (r"xxhash\.h", ("src/base/",)),
    (r"zstd\.h", ("src/base/",)),
    (r"zlib\.h", ("src/os/",)),
    (r"sodium.*", ("src/base/", "src/security/")),
    (r"openssl/sha\.h", ("src/security/", "src/redis/lua/")),
    (r"openssl/.*", ("src/security/", "tests/unit/security/")),
    (r"toml\+\+/.*", ("src/runtime/", "tools/", "tests/fuzz/")),
    (r"CLI/.*", ("src/runtime/", "tools/")),
    (r"nlohmann/.*", ("src/runtime/", "src/gateway/http/", "src/redis/encoding/value_json", "src/backup/",
                      "tools/", "tests/")),
    (r"lua.*|lauxlib\.h", ("src/redis/lua/",)),
    (r"(liblzf/)?lzf\.h", ("src/redis/",)),
    (r"llhttp\.h", ("src/gateway/http/",)),
    (r"histedit\.h|editline/.*", ("tools/",)),
    (r"doctest/.*|rapidcheck.*", ("tests/",)),
    (r"fmt/.*", ("src/", "tools/", "tests/", "docs/")),
]

CORE = ("base", "format", "causal", "ring", "wire", "port", "membership", "topology", "coordinator", "replica", "handoff",
        "transfer", "repair", "recovery", "atomic", "expiry", "health", "admin", "node", "gateway", "transport", "redis",
        "flow", "feed", "sites")
# As in backup/core, the callbacks of an operation own its state together.
CALLBACK_STYLE = ("feed", "sites")
SHARED_OWNERSHIP = r"\bshared_ptr\b(?!<const )"  # an immutable value may be shared
CORE_FORBIDDEN = [
    (r"\b(steady_clock|system_clock|high_resolution_clock|clock_gettime|gettimeofday)\b", "a clock in the core"),
    (r"#include <(thread|mutex|condition_variable|atomic|future|shared_mutex)>", "threads in the core"),
    (r"\b(random_device|mt19937|getrandom|arc4random|uniform_int_distribution|uniform_real_distribution)\b",
     "chance that is not starling::Random"),
    (r"#include <(random|iostream|fstream|filesystem)>", "the outside world in the core"),
    (r"#include <sys/socket\.h>|#include <unistd\.h>", "a socket or file in the core"),
    (SHARED_OWNERSHIP, "shared ownership in the core"),
    (r"\bco_(await|yield|return)\b", "a coroutine"),
]
# Protocols decode to operations. Only the code behind the gateway's entry point makes core requests.
PROTOCOL_CODE = re.compile(r"src/gateway/(?!(operation|state|guard|tasks|large|compat|handlers)/)\w+/")
CORE_REQUEST = re.compile(r"\bport::\w*Request\b|\bop::Direct\b|using namespace .*port\b"
                          r"|\b(Task|Scheduler)\b|gateway/(tasks/|large/|execute\.hpp)")
EVERYWHERE_FORBIDDEN = [
    (r"^(<{7}|>{7}) ", "what a merge has left"),
    (r"\t", "a tab"),
    (r"\b(TODO|FIXME|XXX)\b", "a note to self; do it, or say it in the issue tracker"),
]
# The size of a MessagePack map is that of one container, or the number of entries that cmsgpack finds in a Lua table.
COUNTED_MAP = re.compile(r"(?<!Packer& )\bpack_map\((?!\s*static_cast<std::uint32_t>\([\w.]+\.size\(\)\)\))")
PACKS_LUA_TABLES = "src/redis/lua/cmsgpack.cpp"

FILE_LINES_MAX = 450
FUNCTION_LINES_MAX = 75

INCLUDE = re.compile(r'^\s*#\s*include\s+(["<])([^">]+)[">]')


def room_of(path: str) -> str:
    parts = path.split("/")
    return parts[1] if parts[0] == "src" and len(parts) > 2 else parts[0]


def check_project_include(path: str, header: str):
    room, target = room_of(path), header.split("/")[0]
    if not path.startswith("src/"):
        return None
    if (room == "sim" or path.startswith("src/backup/core/")) and target in ("backup", "client", "os") \
            and not header.startswith("backup/core/"):
        return "simulated code may include only backup/core, which does no I/O"
    if target == "storage" and room not in MAY_INCLUDE_ENGINES and header not in STORAGE_VALUES:
        return f"{room} may see storage's values ({', '.join(sorted(STORAGE_VALUES))}), not its engines"
    return None


def check_third_party(path: str, header: str):
    for pattern, places in THIRD_PARTY:
        if re.fullmatch(pattern, header):
            return None if path.startswith(places) else f"<{header}> belongs in {' or '.join(places)}"
    return None


def unordered_iterations(text: str):
    """Range-for loops over variables that the same file declares as unordered containers."""
    names = set(re.findall(r"std::unordered_\w+<[^;{}]*?>\s+(\w+)\s*[;={]", text))
    for name in names:
        for match in re.finditer(rf"for\s*\([^;)]*:\s*(?:\w+\.|this->)?{re.escape(name)}\s*\)|\b{re.escape(name)}\.c?begin\(",
                                 text):
            yield text.count("\n", 0, match.start()) + 1, name


def long_functions(lines):
    """Bodies by brace counting at the indentation where a definition starts. Coarse, and meant so."""
    start = None
    for number, line in enumerate(lines, 1):
        if start is None and re.match(r"^(?:  )?[A-Za-z_].*\)[^;]*\{\s*$", line) and not re.match(
                r"^\s*(namespace|struct|class|enum|union|extern)\b", line):
            start = (number, len(line) - len(line.lstrip()))
        elif start is not None and re.match(rf"^ {{{start[1]}}}\}}", line):
            if number - start[0] > FUNCTION_LINES_MAX:
                yield start[0], number - start[0]
            start = None


def check_file(path: str, text: str):
    lines = text.split("\n")
    code = re.sub(r"//[^\n]*", "", text)
    found = []
    for number, line in enumerate(lines, 1):
        if match := INCLUDE.match(line):
            problem = check_project_include(path, match[2]) if match[1] == '"' else check_third_party(path, match[2])
            if problem:
                found.append((number, problem))
        for pattern, what in EVERYWHERE_FORBIDDEN:
            if re.search(pattern, line):
                found.append((number, what))
    in_core = path.startswith("src/") and room_of(path) in CORE
    is_values = path in {f"src/{header}" for header in STORAGE_VALUES}
    if in_core or is_values:
        for number, line in enumerate(code.split("\n"), 1):
            for pattern, what in CORE_FORBIDDEN:
                if re.search(pattern, line) and not (pattern == SHARED_OWNERSHIP and room_of(path) in CALLBACK_STYLE):
                    found.append((number, what))
            if PROTOCOL_CODE.match(path) and CORE_REQUEST.search(line):
                found.append((number, "a core request in protocol code: submit an operation to the channel"))
        for number, name in unordered_iterations(code):
            found.append((number, f"iterates the unordered container '{name}': its order is not part of the seed"))
    if path.startswith(("src/", "include/", "tools/")):
        for match in COUNTED_MAP.finditer(code) if path != PACKS_LUA_TABLES else ():
            found.append((code.count("\n", 0, match.start()) + 1,
                          "a map's size is counted by hand: give it a list in protocol/results, or a wire::MapHeader"))
        for number in unsafe_advice(code):
            found.append((number, "a data directory may contain other nodes' data: use with_node_files()"))
        if len(lines) > FILE_LINES_MAX:
            found.append((1, f"{len(lines)} lines: split it by idea"))
        for number, length in long_functions(lines):
            found.append((number, f"a function of {length} lines does not fit a screen"))
    if path.endswith(".hpp") and not any(line.startswith("#pragma once") for line in lines[:5]):
        found.append((1, "a header without #pragma once"))
    return [f"{path}:{number}: {problem}" for number, problem in found]


def check_tree(root: Path):
    tree = read_tree(root)
    found, files, compiled = check_links(tree), sum(path.endswith(".md") for path in tree), {}
    found += check_packages({str(path.relative_to(root)): path.read_text()
                             for top in ("tools", "tests") for path in sorted((root / top).rglob("*.py"))})
    for top in ("src", "include", "tools", "tests", "docs"):
        for path in sorted((root / top).rglob("*")):
            if path.suffix in (".hpp", ".cpp", ".h"):
                files += 1
                found += check_file(str(path.relative_to(root)), path.read_text())
            if path.suffix == ".py":
                found += check_sleeps(str(path.relative_to(root)), path.read_text())
            if path.suffix in (".cpp", ".hpp") and top in ("src", "tools", "tests"):
                compiled[str(path.relative_to(root))] = path.read_text()
    return found + check_includes(tree) + check_together(compiled), files


PLANTED = [
    ("tools/x.cpp", "packer.pack_map(3);\n", "counted by hand"),
    ("src/client/x.cpp", "packer.pack_map(static_cast<std::uint32_t>(query.size() + 1));\n", "counted by hand"),
    ("src/gateway/http/codecs/x.cpp", "ask(port::GetRequest{key});\n", "core request"),
    ("src/gateway/redis/x.cpp", "void run(Task& task) { task.forward(op::Get{key}); }\n", "core request"),
    ("src/gateway/text/x.cpp", '#include "gateway/tasks/requests.hpp"\n', "core request"),
    ("src/node/x.cpp", '#include "storage/engine.hpp"\n', "not its engines"),
    ("src/runtime/x.cpp", "#include <sqlite3.h>\n", "belongs in"),
    ("src/node/x.cpp", "#include <uv.h>\n", "belongs in"),
    ("src/client/x.cpp", "#include <openssl/ssl.h>\n", "belongs in"),
    ("src/ring/x.cpp", "#include <roaring/roaring.hh>\n", "belongs in"),
    ("src/membership/x.cpp", "auto now = std::chrono::steady_clock::now();\n", "a clock"),
    ("src/ring/x.cpp", "#include <random>\n", "outside world"),
    ("src/ring/x.cpp", "std::random_device seed;\n", "chance"),
    ("src/coordinator/x.cpp", "#include <mutex>\n", "threads"),
    ("src/coordinator/x.cpp", "std::unordered_map<int, int> open_;\nfor (auto& [a, b] : open_) f(a);\n", "unordered"),
    ("src/causal/x.cpp", "std::shared_ptr<int> p;\n", "shared ownership"),
    ("src/node/x.cpp", 'halt("Empty its data "\n     "directory");\n', "with_node_files"),
    ("tools/x.cpp", "int a;  // TODO\n", "note to self"),
    ("src/runtime/x.hpp", "int a;\n", "#pragma once"),
    ("src/runtime/x.cpp", "void f() {\n" + "  g();\n" * 90 + "}\n", "fit a screen"),
    ("src/runtime/x.cpp", "int a;\n" * 500, "split it by idea"),
]
# The real architecture page must refuse these.
PLANTED_INCLUDES = [
    ("src/causal/x.cpp", "wire/codec.hpp"),
    ("src/replica/x.cpp", "coordinator/quorum.hpp"),
    ("src/gateway/x.cpp", "node/node.hpp"),
    ("src/gateway/x.cpp", "security/tls.hpp"),
    ("src/expiry/x.cpp", "health/x.hpp"),
    ("src/health/x.cpp", "admin/x.hpp"),
    ("src/admin/x.cpp", "node/node.hpp"),
]
INNOCENT = [
    ("src/client/x.cpp", "packer.pack_map(static_cast<std::uint32_t>(target.query.size()));\n"),
    ("src/node/x.cpp", '#include "storage/commands.hpp"\n#include "membership/membership.hpp"\n'),
    ("src/runtime/x.cpp", '#include <uv.h>\n#include "storage/shard.hpp"\n#include <thread>\n'),
    ("src/coordinator/x.cpp", "std::unordered_map<int, int> open_;\nopen_.find(1);\nfor (int a : sorted) f(a);\n"),
    ("src/base/x.cpp", "// the steady_clock is the driver's\n"),
]


TOGETHER = {
    "src/ring/a.cpp": "namespace {\nconstexpr int seed = 1;\nint turn(int by) { return by; }\n}  // namespace\n",
    "src/ring/b.cpp": "namespace {\nconstexpr int seed = 2;\nint turn(Door door) { return 1; }\n}  // namespace\n",
    "tests/unit/ring/a.cpp": "namespace {\nconstexpr int once = 1;\n}  // namespace\n",
    "tests/unit/ring/b.cpp": "namespace {\nconstexpr int once = 2;\n}  // namespace\n",
    "src/wire/a.cpp": "namespace {\nconstexpr int seed = 3;\nint hidden(int) { return 1; }\n}  // namespace\n",
    "src/wire/b.hpp": "int hidden(Door door);\n",
    "tools/kvbench/a.cpp": "namespace {\nconstexpr int apart = 1;\n}  // namespace\n",
    "tools/otherbench/a.cpp": "namespace {\nconstexpr int apart = 1;\n}  // namespace\n",
    "tools/otherbench/b.cpp": "namespace {\nconstexpr int shared = 1;\n}  // namespace\n",
    "tools/common/load/a.cpp": "namespace {\nconstexpr int shared = 1;\n}  // namespace\n",
}


def self_test():
    missed = [f"{path}: '{words}' not found" for path, text, words in PLANTED
              if not any(words in line for line in check_file(path, text))]
    missed += [line for path, text in INNOCENT for line in check_file(path, text)]
    missed += misjudged_link_examples()
    missed += misjudged_include_examples()
    page = (Path(__file__).resolve().parents[2] / PAGE).read_text()
    for path, header in PLANTED_INCLUDES:
        found = check_includes({PAGE: page, path: including(header), f"src/{header}": ""})
        if not any("may not include" in line for line in found):
            missed.append(f"{path}: may include {header}")
    if [line.split(" ")[1] for line in check_together(TOGETHER)] != ["'seed'", "'once'", "'hidden'", "'shared'"]:
        missed.append(f"compiled together: {check_together(TOGETHER)}")
    missed += [f"{path}: '{text}' should have {count} findings" for path, text, count in SLEEP_EXAMPLES
               if len(check_sleeps(path, text)) != count]
    missed += [f"{texts} should have {count} findings" for texts, count in PACKAGE_EXAMPLES
               if len(check_packages(texts)) != count]
    examples = (PLANTED, PLANTED_INCLUDES, INNOCENT, INCLUDE_EXAMPLES, LINK_EXAMPLES, TOGETHER, SLEEP_EXAMPLES,
                PACKAGE_EXAMPLES)
    return missed, sum(map(len, examples))


if __name__ == "__main__":
    problems, count = self_test() if sys.argv[1] == "--self-test" else check_tree(Path(sys.argv[1]))
    print("\n".join(problems))
    print(f"lint: {count} looked at, {len(problems)} wrong")
    sys.exit(1 if problems or count == 0 else 0)

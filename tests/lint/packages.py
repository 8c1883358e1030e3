"""Checks that the packages in tools/python have no import cycle, and that only `lab` starts nodes.

A test of kvnode's command line may still run it to its end, with subprocess.run.
"""

import ast
import graphlib
import re
from collections import defaultdict
from collections.abc import Iterator

PACKAGES = "tools/python/"
# The container tests start an image's command, on hosts of their own.
MAY_START_NODES = (PACKAGES + "lab/", "tests/system/containers/")
STARTS_PROCESS = re.compile(r"(\w+\.)?(Popen|running|(exec|spawn)[lv]\w*|posix_spawnp?|create_subprocess_\w+)")
NODE_COMMAND = re.compile(r"\bKVNODE\b|\bkvnode'|\.command\(\)|\.program\b(?!\()")
ADVICE = "only lab starts nodes: use a Node, and set its program, wrapper, config or flags"

# For the self-test: files with their texts, and the number of findings.
PACKAGE_EXAMPLES = [
    ({"tests/system/x.py": "subprocess.Popen(node.command())"}, 1),
    ({"tests/released/x.py": "os.execv(harness.KVNODE, words)"}, 1),
    ({PACKAGES + "measure/x.py": 'running(program("kvnode"))'}, 1),
    ({"tests/system/x.py": "node.command = lambda: words"}, 1),
    ({"tests/system/x.py": "class Own(harness.Node):\n def command(self): ..."}, 1),
    ({"tests/system/x.py": "subprocess.run([KVNODE, '--help']); subprocess.Popen(cli.command('get'))"}, 0),
    ({PACKAGES + "lab/x.py": "subprocess.Popen(self.command())"}, 0),
    ({PACKAGES + "a/x.py": "from b import x", PACKAGES + "b/y.py": "def f(): import a.y"}, 1),
    ({PACKAGES + "a/b/x.py": "from a.c.x import f", PACKAGES + "a/c/y.py": "from ..b import y"}, 1),
    ({PACKAGES + "a/x.py": "from a import y", PACKAGES + "a/y.py": "from b.x import f"}, 0),
]


def starts_node(code: ast.AST) -> bool:
    """Returns whether the code starts kvnode in the background, or replaces the command of a Node."""
    match code:
        case ast.Call(func=function, args=[command, *_]):
            return bool(STARTS_PROCESS.fullmatch(ast.unparse(function)) and NODE_COMMAND.search(ast.unparse(command)))
        case ast.Assign(targets=[ast.Attribute(attr="command")], value=ast.Lambda()):
            return True
        case ast.ClassDef(bases=[base, *_], body=body) if ast.unparse(base).endswith("Node"):
            return any(isinstance(member, ast.FunctionDef) and member.name == "command" for member in body)
    return False


def imports(module: list[str], tree: ast.AST) -> Iterator[list[str]]:
    """Yields the parts of each imported name, also of imports within functions."""
    for code in ast.walk(tree):
        if isinstance(code, ast.Import):
            yield from (alias.name.split(".") for alias in code.names)
        elif isinstance(code, ast.ImportFrom):
            source = module[:-code.level] + (code.module.split(".") if code.module else [])
            yield from ([*source, alias.name] for alias in code.names)


def import_cycle(trees: dict[str, ast.Module]) -> list[str]:
    """Returns a message if files or folders with the same parent import each other, directly or not."""
    graph = defaultdict(set)
    for path, tree in trees.items():
        module = path.removeprefix(PACKAGES).removesuffix(".py").split("/")
        for imported in imports(module, tree):
            for depth, (ours, theirs) in enumerate(zip(module, imported), 1):
                if ours != theirs:
                    graph[".".join(module[:depth])].add(".".join(imported[:depth]))
                    break
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as cycle:
        return [f"{PACKAGES}: an import cycle: {' -> '.join(reversed(cycle.args[1]))}"]
    return []


def check_packages(texts: dict[str, str]) -> list[str]:
    """Returns the findings in these Python files, which are given by their paths."""
    trees = {path: ast.parse(text, path) for path, text in texts.items()}
    starts = [f"{path}:{code.lineno}: {ADVICE}" for path, tree in trees.items() if not path.startswith(MAY_START_NODES)
              for code in ast.walk(tree) if starts_node(code)]
    return starts + import_cycle({path: tree for path, tree in trees.items() if path.startswith(PACKAGES)})

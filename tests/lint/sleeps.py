"""Checks that Python tests of real processes sleep only through `harness.elapse`, which takes a reason."""

import ast

FOLDERS = ("tests/system/", "tests/released/", "tests/conformance/")
HARNESS = "tests/system/harness.py"
ADVICE = "a bare sleep: use harness.wait_until, or harness.elapse if time is the subject"

# For the self-test: a file, its text, and the number of findings.
SLEEP_EXAMPLES = [
    ("tests/system/x.py", "time.sleep(1)", 1),
    ("tests/system/crossings/x.py", "async def f(): await asyncio.sleep(1)", 1),
    ("tests/released/x.py", "from time import sleep as rest", 1),
    ("tests/conformance/x.py", "pool.submit(time.sleep, 1)", 1),
    ("tests/system/x.py", "def elapse(): time.sleep(1)", 1),
    (HARNESS, "def other(): time.sleep(1)", 1),
    (HARNESS, "def elapse(): time.sleep(1)", 0),
    ("tests/system/x.py", "run('sleep 600')  # not time.sleep(600)", 0),
    ("tools/x.py", "time.sleep(1)", 0),
]


def check_sleeps(path: str, text: str) -> list[str]:
    """Returns one message per use or import of a function named `sleep`."""
    if not path.startswith(FOLDERS):
        return []
    checked = [top for top in ast.parse(text, path).body if (path, getattr(top, "name", "")) != (HARNESS, "elapse")]
    return [f"{path}:{node.lineno}: {ADVICE}" for top in checked for node in ast.walk(top)
            if (isinstance(node, ast.Attribute) and node.attr == "sleep")
            or (isinstance(node, ast.alias) and node.name == "sleep")]

"""Finds name clashes in unity builds, where a module's files share one anonymous namespace.

Overloads and repeated aliases are allowed. Hiding a function or constant from the module's headers is not.
"""

import re
from collections import defaultdict

UNNAMED = re.compile(r"^namespace \{$(.*?)^\}  // namespace$", re.MULTILINE | re.DOTALL)
NAMESPACE = re.compile(r"^namespace (\w[\w:]*) \{", re.MULTILINE)
TYPE = re.compile(r"^(?:struct|class|enum class|enum) (\w+)[^;]*$")
ALIAS = re.compile(r"^using (\w+) = .*")
FUNCTION = re.compile(r"^(?!using|struct|class|enum|TEST_CASE)\w[\w:<>,*&\[\] ]*[ *&>](\w+)\(([^)]*)")
DECLARED = re.compile(r"^(?!using|struct|class|enum|template|return)\w[\w:<>,*&\[\] ]*[ *&>](\w+)\([^{]*$"
                      r"|^inline constexpr .*?(\w+)(?: =|[{\[])", re.MULTILINE)
VARIABLE = re.compile(r"^(?:inline |static |const |constexpr |constinit )+[\w:<>,*& ]*?[ *&](\w+)(?: =|[{\[;])")
# The programs that compile a shared folder in one unit with their own files.
COMPILED_WITH = {
    "tools/common": ["tools/kvcli", "tools/kvbench", "tools/otherbench"],
    "tools/common/load": ["tools/kvbench", "tools/otherbench"],
}


def groups_of(path: str, text: str) -> list[str]:
    """Returns the scopes in which the file's names must be unique: its namespace in each module or program."""
    parts = path.split("/")
    namespace = NAMESPACE.search(text)
    if parts[0] == "tests":
        return [] if parts[1] == "fuzz" else ["/".join(parts[:-1])]  # each fuzzer has its own namespace
    groups = COMPILED_WITH.get("/".join(parts[:-1]), ["/".join(parts[:2])])
    return [f"{group} {namespace[1] if namespace else ''}" for group in groups]


def defined(text: str) -> set[tuple[str, str]]:
    """Returns the names in anonymous namespaces, each with the signature that distinguishes it."""
    found = set()
    for part in UNNAMED.findall(text):
        for line in re.sub(r" *//[^\n]*", "", part).split("\n"):
            if match := VARIABLE.match(line) or TYPE.match(line):
                found.add((match[1], ""))
            elif match := ALIAS.match(line):
                found.add((match[1], match[0]))
            elif match := FUNCTION.match(line):
                found.add((match[1], f"({re.sub(r' = [^,]*|[*& ]*[a-z_]+(?=,|$)', '', match[2])})"))
    return found


def clash(one: str, other: str) -> bool:
    """Returns whether two definitions of a name conflict."""
    if one.startswith("(") and other.startswith("("):
        return one == other
    return not one or one != other


def check_together(files: dict[str, str]) -> list[str]:
    """Returns the clashes in `files`, which maps paths to source text."""
    places: dict[tuple[str, str], list[tuple[str, str]]] = defaultdict(list)
    problems = {}
    declared: dict[tuple[str, str], str] = {}
    for path, text in files.items():
        if path.endswith(".hpp"):
            names = {name for either in DECLARED.findall(text) for name in either if name}
            declared |= {(group, name): path for group in groups_of(path, text) for name in names}
    for path, text in files.items():
        if path.endswith(".hpp"):
            continue
        for name, kind in defined(text):
            for group in groups_of(path, text):
                if header := declared.get((group, name)):
                    problems[path, name] = f"{path}: '{name}' hides that of {header} from the files compiled with it"
                for other, other_kind in places[group, name]:
                    if other != path and clash(kind, other_kind):
                        problems[path, name] = (f"{path}: '{name}' is in the unnamed namespace of {other} too, "
                                                "which is compiled with it")
                places[group, name].append((path, kind))
    return list(problems.values())

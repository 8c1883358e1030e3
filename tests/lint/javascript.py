"""Lints and type-checks TypeScript and JavaScript, with the tools of tests/npm/package.json."""

import json
import subprocess
from pathlib import Path

PACKAGE = "src/typescript/"
PAGE = "src/gateway/http/page/"


def run(build: Path, tool: str, *arguments: str | Path) -> int:
    return subprocess.run([build / "npm/node_modules/.bin" / tool, *arguments], check=False).returncode


def biome(build: Path, files: list[str]) -> int:
    """Prints the faults of format and style, and returns the exit code."""
    return run(build, "biome", "check", "--error-on-warnings", "--config-path=tests/lint/biome.json", *files)


def tsc(build: Path, files: list[str]) -> int:
    """Prints the type errors of the package, the page and all other files, and returns the exit code."""
    package = Path(PACKAGE).resolve()
    scripts = {"checkJs": True, "isolatedDeclarations": False, "declaration": False, "noUncheckedIndexedAccess": False}
    projects: dict[str, dict[str, object]] = {
        PACKAGE: {"types": ["node"]},
        PAGE: {**scripts, "lib": ["es2025", "dom"], "moduleDetection": "legacy"},
        "": {**scripts, "types": ["node"], "paths": {"starling-kv": [str(package / "index.ts")]}},
    }
    config, codes = build / "npm/tsconfig.json", []  # beside the types of Node.js
    for folder, options in projects.items():
        own = [str(Path(name).resolve()) for name in files if name.startswith(folder)]
        files = [name for name in files if not name.startswith(folder)]
        config.write_text(json.dumps({"extends": str(package / "tsconfig.json"), "files": own, "include": [],
                                      "compilerOptions": {**options, "rootDir": str(Path.cwd())}}))
        codes.append(run(build, "tsc", "--noEmit", "--project", config))
    return int(any(codes))

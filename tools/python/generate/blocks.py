"""Fills the generated blocks of a reference page, and leaves the prose around them alone."""

import re
import sys

from .table import ROOT


def filled(page: str, **blocks: str) -> dict[str, str]:
    """Returns the page's new text by its path. Exits if the page lacks a block."""
    path = f"docs/reference/{page}.md"
    text = (ROOT / path).read_text()
    for name, block in blocks.items():
        old = re.search(rf"(?s)<!-- generated: {name} -->(.*?)<!-- end -->", text)
        if not old:
            sys.exit(f"add '<!-- generated: {name} -->' and '<!-- end -->' to {path}")
        text = f"{text[:old.start(1)]}\n\n{block}\n\n{text[old.end(1):]}"
    return {path: text}


def sections(texts: dict[str, str]) -> str:
    """Returns the texts, each under its heading."""
    return "\n\n".join(f"## {heading}\n\n{text}" for heading, text in texts.items())

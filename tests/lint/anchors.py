"""Checks that Markdown links with a fragment point to an existing heading."""

import posixpath
import re
from collections.abc import Callable

FRAGMENT_LINK = re.compile(r"\]\(((?:[^)#\s:]+\.md)?)#([^)]*)\)")


def anchors(page: str) -> set[str]:
    """Returns the anchors that GitHub derives from the page's headings."""
    prose = re.sub(r"(?ms)^```.*?^```", "", page)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in re.findall(r"(?m)^#+ (.*)", prose)}


def check_anchors(path: str, text: str, read: Callable[[str], str | None]) -> list[str]:
    """Returns one message per broken fragment. `read` returns a file's text, or None if it does not exist."""
    problems = []
    for link in FRAGMENT_LINK.finditer(text):
        target, anchor = link.groups()
        page = read(posixpath.normpath(posixpath.join(posixpath.dirname(path), target))) if target else text
        if page is not None and anchor not in anchors(page):
            line = text.count("\n", 0, link.start()) + 1
            problems.append(f"{path}:{line}: {target or path} has no heading #{anchor}")
    return problems

"""No message advises to empty or move a data directory, which may contain the directories of other nodes."""

import re

UNSAFE = re.compile(r"\b(empty|move|delete|remove) (the|its|their|this|that)( node's)?( data)? director"
                    r"|\b(start|give|come back|create)\b[^.:]* empty (data )?director|\bempty it\b|\bstart it empty",
                    re.IGNORECASE)
ADJACENT_LITERALS = re.compile(r'(?:"(?:[^"\\\n]|\\.)*"\s*)+')


def unsafe_advice(text):
    """Yields the line numbers of such messages in C++ source."""
    for literals in ADJACENT_LITERALS.finditer(text):
        if UNSAFE.search(re.sub(r'"\s*"', "", literals[0])):
            yield text.count("\n", 0, literals.start()) + 1

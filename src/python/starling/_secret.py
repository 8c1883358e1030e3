"""Tells a login's content from its path, and undoes what secret stores do to it, as src/security/secret.cpp does."""

from __future__ import annotations

import base64
import codecs
import os
import re
from contextlib import suppress
from typing import Union

_FIELD = r"(?:user|token|certificate|private_key|ca) = "
_SECRET_FORM = re.compile(rf"-----BEGIN |# (?:A )?Starling |starling-private-key:|token=|{_FIELD}")
_ESCAPES = {"n": "\n", "r": "\r", "t": "\t"}


def is_content(source: str) -> bool:
    """Returns whether the source is content rather than a path. The name of an existing file is always a path."""
    return not os.path.exists(source) and ("\n" in source.strip() or bool(_SECRET_FORM.search(repair(source))))


def could_be_secret(source: str) -> bool:
    """Returns whether a message must not quote the source: it has a token, or random base64."""
    runs = re.findall(r"[\w+/=-]{32,}", source, re.ASCII)
    return not os.path.exists(source) and any(run.startswith("stl_") or 8 * sum(map(str.isupper, run)) >= len(run)
                                              for run in runs)


def repair(saved: Union[str, bytes]) -> str:
    """Undoes UTF-16, a byte-order mark, surrounding quotes, base64, and line breaks that are escaped or lost."""
    if isinstance(saved, bytes):
        is_utf16 = saved.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
        saved = saved.decode("utf-16" if is_utf16 else "utf-8", errors="replace")
    text = saved.lstrip("\ufeff")
    bare = text.strip()
    if quoted := re.fullmatch(r"""(["'])(?![a-z_]*\1)(.*)\1""", bare, re.DOTALL):
        text = bare = quoted[2].strip()
    with suppress(ValueError):
        decoded = base64.b64decode("".join(bare.split()), validate=True)
        if decoded and _SECRET_FORM.search(repaired := repair(decoded)):
            return repaired
    if "\n" in bare:
        return text
    if "\\n" in bare:
        return re.sub(r"\\(.)", lambda escape: _ESCAPES.get(escape[1], escape[1]), bare)
    if "\r" in bare or (bare.startswith("#") and not bare.startswith("# A Starling ")):
        return bare.replace("\r", "\n")
    return re.sub(rf"(?<!^)(?<!# )(?={_FIELD})", "\n", bare)


def reflow_pem(text: str) -> str:
    """Restores the lines of certificates that were indented or joined. Returns other text unchanged."""
    def block(body: str) -> str:
        lines = re.findall(r".{1,64}", "".join(body.split()))
        return "\n".join(["-----BEGIN CERTIFICATE-----", *lines, "-----END CERTIFICATE-----", ""])

    bodies = re.findall(r"-----BEGIN CERTIFICATE-----(.*?)-----END CERTIFICATE-----", text, re.DOTALL)
    return "".join(map(block, bodies)) or text

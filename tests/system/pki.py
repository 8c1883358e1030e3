"""An operator's certificate authority, made with the openssl program."""

from __future__ import annotations

import ssl
import subprocess
import time
from pathlib import Path

DAY = 86400
AUTHORITY = "basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign"
CLIENT = "extendedKeyUsage=clientAuth"
CONFIG = """[ca]
default_ca=own
[own]
database=index
new_certs_dir=.
rand_serial=yes
default_md=sha256
policy=any
[any]
commonName=optional
organizationName=optional
[extensions]
"""


class Certificate:
    """NAME.pem with the certificate and its intermediates, and NAME.key. `valid` is in seconds from now."""

    def __init__(self, directory: Path, name: str, issuer: Certificate | None = None, extensions: str = AUTHORITY,
                 valid: tuple[int, int] = (-DAY, 90 * DAY), subject: str = "") -> None:
        self.file, self.key = directory / f"{name}.pem", directory / f"{name}.key"

        def openssl(*words: str | Path) -> str:
            return subprocess.run(["openssl", *words], cwd=directory, check=True, capture_output=True, text=True).stdout

        (directory / "index").write_text("")
        (directory / "ca.cnf").write_text(CONFIG + extensions)
        if not self.key.exists():
            openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256", "-out", self.key)
        openssl("req", "-new", "-key", self.key, "-subj", subject or f"/CN={name}", "-out", "request")
        start, end = (time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + offset)) for offset in valid)
        self.pem = openssl("ca", "-batch", "-notext", "-config", "ca.cnf", "-extensions", "extensions", "-in",
                           "request", "-startdate", start, "-enddate", end, "-keyfile", (issuer or self).key,
                           *(["-cert", str(issuer.file)] if issuer else ["-selfsign"]))
        self.der = ssl.PEM_cert_to_DER_cert(self.pem)
        self.chain: str = self.pem + issuer.chain if issuer else ""
        install(self.file, self.chain or self.pem)


def install(file: Path, text: str) -> None:
    """Replaces a file in one step."""
    staged = file.with_suffix(".new")
    staged.write_text(text)
    staged.replace(file)

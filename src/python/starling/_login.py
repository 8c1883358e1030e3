"""Logins, and the files that hold them."""

from __future__ import annotations

import dataclasses
import os
import re
import ssl
import stat
import sys
from typing import Literal, Optional, Tuple, Union

from ._arguments import wrong_type
from ._errors import describe
from ._secret import could_be_secret, is_content, reflow_pem, repair
from ._tls import Trust

_FILE_BYTES_MAX = 1 << 20


class InvalidLogin(ValueError):
    """Its message quotes nothing from the login."""


@dataclasses.dataclass(frozen=True)
class Login:
    """The contents of a login file, for programs that keep it in a secret store."""

    user: str  #: for people; nodes identify the user by the token or the certificate
    token: str = dataclasses.field(default="", repr=False)
    ca: str = dataclasses.field(default="", repr=False)  #: PEM certificates to trust; empty for the system's
    certificate: str = dataclasses.field(default="", repr=False)  #: the path of a client certificate's PEM chain
    private_key: str = dataclasses.field(default="", repr=False)  #: the path of its key

    def __post_init__(self) -> None:
        for name, value in vars(self).items():
            if not isinstance(value, str):
                raise wrong_type(name, "a str", value)
        if bool(self.certificate) != bool(self.private_key) or "-----" in self.certificate + self.private_key:
            raise InvalidLogin("the login must set certificate and private_key together, as the paths of PEM files")
        if not self.token and not self.certificate:
            raise InvalidLogin("the login has no token; `kvcli user add` writes a login file")

    @staticmethod
    def parse(text: Union[str, bytes]) -> Login:
        """Parses the text of a login file. Raises ValueError."""
        if sys.version_info >= (3, 11):
            import tomllib
        else:
            import tomli as tomllib  # here, so that a copy of the package without it still serves open clusters
        if not isinstance(text, (str, bytes)):
            raise wrong_type("text", "str or bytes", text)
        fields, place = None, ""
        try:
            fields = tomllib.loads(repair(text))
        except tomllib.TOMLDecodeError as error:
            place = "".join(re.findall(r" \(at line \d+, column \d+\)$", str(error)))
        if fields is None:  # raised here because the parser's exception holds the text
            raise InvalidLogin(f"the login is not TOML{place}; `kvcli user add` writes a login file")
        values = [fields.get(name, "") for name in ("user", "token", "ca", "certificate", "private_key")]
        if not all(isinstance(value, str) for value in values):
            raise InvalidLogin("the login's user, token, ca, certificate and private_key must be strings in quotes")
        return Login(*values)


#: A login file's path or content, a Login, None for STARLING_LOGIN if that is set, or False for no login.
LoginOption = Union[str, "os.PathLike[str]", Login, None, Literal[False]]


class Credentials:
    """A login, ready for connecting. Immutable, so that a connection's token and certificates belong together."""

    def __init__(self, login: Login, directory: str, text: bytes = b"") -> None:
        self.login = login
        self.text = text  # of its file
        self.trust = Trust(reflow_pem(login.ca))
        if self.trust.is_empty:
            raise InvalidLogin("the login's ca holds no valid PEM certificate; `kvcli security update-login` sets it")
        self._paths = [os.path.join(directory, path) for path in (login.certificate, login.private_key) if path]
        if any(map(could_be_secret, self._paths)):  # an OSError would quote it
            raise InvalidLogin("the login's certificate and private_key must be the paths of PEM files")
        self._texts = self._read_certificate()
        if self._paths:
            try:
                self.trust.context.load_cert_chain(self._paths[0], self._paths[1], password="")  # never prompts
            except ssl.SSLError:
                raise InvalidLogin("the login's certificate and private_key must be PEM files that belong together, "
                                   "without a passphrase") from None

    def _read_certificate(self) -> Tuple[bytes, ...]:
        return tuple(map(_read, self._paths))

    def is_renewed(self) -> bool:
        """Returns whether the files of the client certificate have changed."""
        return self._read_certificate() != self._texts


class LoginSource:
    """Supplies the credentials for each new connection. Every change is atomic."""

    def __init__(self, login: Union[str, Login]) -> None:
        self.problem = ""  # why the file's current contents are not in use
        self._path = None if isinstance(login, Login) else os.path.abspath(login)
        self._directory = os.path.dirname(self._path or "")
        if isinstance(login, Login):
            self._directory = os.getcwd() if login.certificate else ""
            self._credentials = Credentials(login, self._directory)
            return
        text = _read(login)
        try:
            self._credentials = Credentials(Login.parse(text), self._directory, text)
        except InvalidLogin as error:
            raise InvalidLogin(f"{login}: {error}") from None

    def current(self) -> Credentials:
        """Returns the file's credentials, or the last valid ones while it is missing or broken."""
        try:
            if self._path and stat.S_ISREG(os.stat(self._path).st_mode):  # a pipe can be read only once
                if (text := _read(self._path)) != self._credentials.text:
                    self._credentials = Credentials(Login.parse(text), self._directory, text)
            if (present := self._credentials).is_renewed():
                self._credentials = Credentials(present.login, self._directory, present.text)
            self.problem = ""
        except (OSError, InvalidLogin) as error:
            cause = describe(error) if isinstance(error, OSError) else error
            self.problem = f"{self._path or 'the login'} is unusable, so its earlier contents apply ({cause})"
        return self._credentials


def _read(path: str) -> bytes:
    with open(path, "rb", buffering=4096) as file:
        return file.read(_FILE_BYTES_MAX)


def login_source(option: LoginOption) -> Optional[LoginSource]:
    """Resolves a client's `login` argument. Raises OSError or ValueError if the login is unusable."""
    name = "login"
    if option is None:
        name, option = "STARLING_LOGIN", os.environ.get("STARLING_LOGIN") or False
    if option is False:
        return None
    if isinstance(option, Login):
        return LoginSource(option)
    if not isinstance(option, (str, os.PathLike)):
        raise wrong_type(name, "a path or a starling.Login", option)
    source = os.fsdecode(option)
    if is_content(source):
        return LoginSource(Login.parse(source))
    if could_be_secret(source):  # an OSError would quote it
        raise InvalidLogin(f"{name} must be the path of a login file or all of its content, not a bare token")
    return LoginSource(source)

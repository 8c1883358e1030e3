"""The client's side of TLS 1.3, over memory buffers."""

from __future__ import annotations

import ssl
from typing import List, Sequence

_CLUSTER_NAME = "starling.cluster"  # in every certificate that a node issues to itself
_CLUSTER_ORGANIZATION = ("organizationName", "Starling cluster")
_PARTIAL_CHAIN = 0x80000  # ssl.VERIFY_X509_PARTIAL_CHAIN, which Python 3.9 does not name
_NAME_MISMATCH = (62, 64)  # X509_V_ERR_HOSTNAME_MISMATCH and X509_V_ERR_IP_ADDRESS_MISMATCH
_RECORD_TYPES = b"\x15\x16"  # alert and handshake, one of which begins a server's response
_RECORD_BYTES = 1 << 14


class TlsError(Exception):
    """The connection is unusable."""


class Untrusted(TlsError):
    """The node did not prove its identity, and would not at another attempt."""


class WrongName(Untrusted):
    """The node's certificate is trusted, but for other names."""


class Trust:
    """The certificates that a login trusts."""

    def __init__(self, ca: str) -> None:
        # Not create_default_context(): its checks vary with Python's version, and it obeys SSLKEYLOGFILE.
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.minimum_version = ssl.TLSVersion.TLSv1_3
        self.context.verify_flags |= _PARTIAL_CHAIN
        self.is_empty = self._is_cluster = False
        if not ca.strip():
            self.context.load_default_certs()
            return
        try:
            self.context.load_verify_locations(cadata="\n" + ca.encode("ascii", "ignore").decode())
        except ssl.SSLError:
            self.is_empty = True
        self._is_cluster = any(_CLUSTER_ORGANIZATION in part for certificate in self.context.get_ca_certs()
                               for part in certificate["subject"])

    def names(self, hosts: Sequence[str]) -> List[str]:
        """Returns the names to verify in turn, for a node that may answer for any of `hosts`."""
        return [_CLUSTER_NAME] if self._is_cluster else list(dict.fromkeys(host.rstrip(".") for host in hosts))


class Tls:
    """One connection's session. The constructor and decrypt() may raise TlsError."""

    def __init__(self, trust: Trust, name: str) -> None:
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        try:
            self._session = trust.context.wrap_bio(self._incoming, self._outgoing, server_hostname=name)
        except ValueError:
            raise WrongName(f"no certificate can be valid for the name {name!r}") from None
        self._is_new = True
        self.plaintext = bytearray()  # to be sent; the caller appends once `established`
        self.established = False
        self.ended = False  # the node has closed the session
        self.decrypt(b"")  # starts the handshake

    def decrypt(self, data: bytes) -> bytes:
        """Advances the handshake, and returns the plaintext of the records that `data` completes."""
        if self._is_new and data:
            self._is_new = False
            if data[0] not in _RECORD_TYPES:
                raise _not_tls(data)
        self._incoming.write(data)
        pieces = []
        try:
            if not self.established:
                self._session.do_handshake()
                self.established = True
            while piece := self._session.read(_RECORD_BYTES):
                pieces.append(piece)
            self.ended = True
        except ssl.SSLWantReadError:
            pass
        except ssl.SSLCertVerificationError as error:
            if error.verify_code in _NAME_MISMATCH:
                raise WrongName(f"its certificate is not for the name {self._session.server_hostname}") from None
            raise Untrusted(f"its certificate is not trusted by the login's ca: {error.verify_message}") from None
        except ssl.SSLError as error:
            if not pieces:
                raise TlsError(f"TLS failed: {str(error.reason).lower().replace('_', ' ')}") from None
            self.ended = True
        return b"".join(pieces)

    def encrypt(self) -> bytes:
        """Consumes `plaintext`, and returns all bytes that are due on the socket."""
        while self.plaintext:
            del self.plaintext[:self._session.write(self.plaintext)]
        return self._outgoing.read()


def _not_tls(response: bytes) -> TlsError:
    """Explains a plain response to the handshake."""
    if response.startswith(b"HTTP/"):
        return TlsError("it speaks HTTP; use the address of listen.client, whose port is 4701 by default")
    if b"OVERLOADED" in response:  # a node at its connection limit does not spend a handshake on saying so
        return TlsError("it has too many connections")
    return Untrusted("it does not speak TLS, which a login requires; set its security.cluster_key, or use no login")

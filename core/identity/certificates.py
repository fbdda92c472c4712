"""Derives a principal from a client certificate that TLS has verified.

Only names that the CA vouched for are used: the URI, e-mail and DNS entries of subjectAltName, in this order.
The subject's common name is not used. The resulting alias is mapped to a person or a service like any other
alias.
"""

from __future__ import annotations

from collections.abc import Mapping

from interlock.core.errors import Unauthenticated
from interlock.core.principal import Principal, PrincipalKind

_SAN_TYPE_ORDER = ("URI", "email", "DNS")


def get_certificate_principal(certificate: Mapping[str, object] | None, surface: str) -> Principal:
    """Return the principal that a verified peer certificate identifies.

    `certificate` is the result of `ssl.SSLSocket.getpeercert()`, which is empty if no certificate was
    presented or verified. `surface` is where it was presented.

    Raises Unauthenticated if there is no certificate, or it has no usable name.
    """
    if not certificate:
        raise Unauthenticated("no client certificate was presented")
    alt_names = certificate.get("subjectAltName")
    entries = (
        [entry for entry in alt_names if isinstance(entry, tuple)] if isinstance(alt_names, tuple) else []
    )
    for san_type in _SAN_TYPE_ORDER:
        for entry in entries:
            if len(entry) == 2 and entry[0] == san_type:
                kind: PrincipalKind = "person" if san_type == "email" else "service"
                return Principal(f"cert:{san_type.lower()}:{entry[1]}", kind=kind, surface=surface)
    raise Unauthenticated(
        "the client certificate has no subjectAltName", hint="issue it with a URI or an e-mail"
    )

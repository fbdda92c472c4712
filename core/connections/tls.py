"""Builds the TLS context of a client. Certificates are judged as by curl and kubectl, on every Python.

The signature, the dates and the name are checked, and an intermediate authority may be the trusted one.
Python 3.13 also checks the form (`VERIFY_X509_STRICT`), which the authorities of EKS and of many companies fail.
"""

from __future__ import annotations

import ssl
from pathlib import Path


def create_tls_context(
    ca_file: str | Path | None = None,
    *,
    ca_data: str = "",
    verify: bool = True,
    trusts_system: bool = True,
    context_class: type[ssl.SSLContext] = ssl.SSLContext,
) -> ssl.SSLContext:
    """Return a context that trusts `ca_data`, else `ca_file`, else the system's authorities.

    Raises OSError if the authorities cannot be read.
    """
    context = context_class(ssl.PROTOCOL_TLS_CLIENT)  # noqa: TID251 - the one place
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    if not verify:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    elif ca_data:
        context.load_verify_locations(cadata=ca_data.encode("ascii", "ignore").decode())
    elif ca_file:
        context.load_verify_locations(ca_file)
    elif trusts_system:
        context.load_default_certs()
    return context

"""Builds the session of a vendor's library that uses `requests`, with Interlock's rules for certificates."""

from __future__ import annotations

from typing import Any, override

from requests import Session
from requests.adapters import HTTPAdapter
from urllib3.util import Retry

from interlock.core.connections.tls import create_tls_context


class _TlsAdapter(HTTPAdapter):
    """`requests` loads the authorities and the client certificate into each context."""

    def __init__(self, retries: Retry | int) -> None:
        super().__init__(max_retries=retries)
        self._contexts: dict[tuple[object, object], object] = {}

    @override
    def build_connection_pool_key_attributes(self, request: Any, verify: Any, cert: Any = None) -> Any:
        host, pool_options = super().build_connection_pool_key_attributes(request, verify, cert)
        context = create_tls_context(verify=verify is not False, trusts_system=False)
        return host, {**pool_options, "ssl_context": self._contexts.setdefault((verify, cert), context)}


def create_requests_session(retries: Retry | int = 0) -> Session:
    """Return a session that accepts the certificates which curl accepts."""
    session = Session()
    for prefix in ("https://", "http://"):
        session.mount(prefix, _TlsAdapter(retries))
    return session

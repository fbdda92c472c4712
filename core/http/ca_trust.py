"""Decides which certificate authorities outgoing connections trust: the standard ones, plus a company's own."""

from __future__ import annotations

import os
import ssl
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from uuid import uuid4

from interlock.core.connections.tls import create_tls_context
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file

CA_FILE_VARIABLE = "INTERLOCK_CA_FILE"
_SYSTEM_CA_BUNDLES = ("/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt")
_LIBRARY_CA_VARIABLES = ("SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "AWS_CA_BUNDLE")


@cache
def get_client_tls_context(*ca_files: Path) -> ssl.SSLContext:
    """Return a client TLS context that trusts the standard authorities and those in `ca_files`.

    The context is cached, because reading the certificates takes 40 ms. Raises BadInput if a file contains no
    certificate.
    """
    import certifi

    context = create_tls_context(certifi.where())
    for path in ca_files:
        try:
            context.load_verify_locations(cadata=_read_pem_as_ascii(path))
        except ssl.SSLError, ValueError:
            raise BadInput(f"{path} holds no certificate", hint="give the authority as a PEM file") from None
    return context


@cache
def get_bundle_tls_context(ca_bundle: str = "") -> ssl.SSLContext:
    """Return a shared context that trusts only this file, or the system's authorities."""
    return create_tls_context(ca_bundle)


def find_system_ca_bundle() -> str:
    """Return the file of the authorities that this system trusts, or else that of the standard ones.

    A library that brings its own OpenSSL, as psycopg's wheels do, does not find the system's file by itself.
    Python's default comes last, because a Python from conda names its own file, without the company's authorities.
    """
    import certifi

    paths = (os.environ.get("SSL_CERT_FILE"), *_SYSTEM_CA_BUNDLES, ssl.get_default_verify_paths().cafile)
    return next((path for path in paths if path and Path(path).is_file()), certifi.where())


def build_ca_bundle_env_vars(environment: Mapping[str, str], cache_dir: Path) -> dict[str, str]:
    """Return environment variables that make model, Slack and cloud libraries trust `INTERLOCK_CA_FILE`.

    These libraries accept one file that replaces their own authorities. This function therefore writes a
    bundle with both the standard authorities and the company's to `cache_dir`. Variables that are already set
    are left out, and the result is empty if `INTERLOCK_CA_FILE` is not set.

    Raises BadInput if the file contains no certificate or the cache cannot be written.
    """
    if not environment.get(CA_FILE_VARIABLE):
        return {}
    import hashlib

    import certifi

    ca_file = Path(environment[CA_FILE_VARIABLE])
    get_client_tls_context(ca_file)
    bundle_text = f"{_read_pem_as_ascii(Path(certifi.where()))}\n{_read_pem_as_ascii(ca_file)}"
    bundle_path = cache_dir / f"ca-{hashlib.sha256(bundle_text.encode()).hexdigest()[:16]}.pem"
    try:
        cache_dir.mkdir(parents=True, exist_ok=True, mode=0o700)
        temp_path = bundle_path.with_suffix(f".{uuid4().hex}.new")
        temp_path.write_text(bundle_text, encoding="ascii")
        temp_path.replace(bundle_path)
    except OSError as error:
        hint = "set INTERLOCK_CACHE_DIR to a folder that can be written"
        raise BadInput(f"cannot write {bundle_path}: {error.strerror}", hint=hint) from None
    return {
        variable_name: str(bundle_path)
        for variable_name in _LIBRARY_CA_VARIABLES
        if not environment.get(variable_name)
    }


def _read_pem_as_ascii(path: Path) -> str:
    """Read a PEM file and drop its non-ASCII characters.

    Comments between certificates may be in any language.
    """
    return read_text_file(path, "the CA file").encode("ascii", "ignore").decode()

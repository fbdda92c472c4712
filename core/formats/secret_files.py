"""Recognises the files that are never read, by their names."""

from __future__ import annotations

from pathlib import PurePosixPath

# State files and key files exist to hold secrets. They are never read, so that redaction is not their only
# protection.
_KEY_FILE_SUFFIXES = frozenset({".pem", ".key", ".p12", ".pfx", ".jks", ".keystore", ".kubeconfig"})
_TERRAFORM_STATE_SUFFIXES = (".tfstate", ".tfstate.backup")


def find_file_refusal_reason(path: str) -> str | None:
    """Return the reason why a file with this name is never read, or None if it may be read."""
    name = PurePosixPath(path).name.lower()
    if name.endswith(_TERRAFORM_STATE_SUFFIXES):
        return "not read: Terraform state holds secrets"
    if PurePosixPath(name).suffix in _KEY_FILE_SUFFIXES:
        return "not read: key material by its name"
    return None

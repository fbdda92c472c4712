"""Selects the provider packages that a plan may run: those that the operator listed, each verified against
its hash.

Guarantee: Terraform sees no other package, whether from a repository or from a registry.
"""

from __future__ import annotations

import hashlib
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from interlock.core.errors import BadInput, PolicyDenied
from interlock.tools.terraform.run.adapter import PLAN_ONLY_RULE


@dataclass(frozen=True)
class Providers:
    """The verified provider packages, and a Terraform CLI configuration that allows only those providers."""

    packages: tuple[Path, ...]
    configuration: bytes


def load_verified_providers(mirror: str, allowed_digests: Mapping[str, str | list[str]]) -> Providers:
    """Find the listed provider packages in a mirror and verify their hashes.

    Raises BadInput if a package is missing, and PolicyDenied if a package does not match its listed hash.
    """
    folder = Path(mirror).resolve() if mirror else Path("/nonexistent")
    packages = tuple(
        package
        for address, digests in allowed_digests.items()
        for package in _find_verified_packages(folder, address, digests)
    )
    names = sorted({address.rpartition("/")[0] for address in allowed_digests})
    include_list = ", ".join(f'"{name}"' for name in names)
    # Without `direct` nothing is downloaded; an empty list would mean every provider.
    path = str(folder).replace("\\", "\\\\").replace('"', '\\"')
    mirror_block = f'  filesystem_mirror {{\n    path = "{path}"\n    include = [{include_list}]\n  }}\n'
    empty_mirror_block = '  filesystem_mirror {\n    path = "/nonexistent"\n  }\n'
    return Providers(
        packages, f"provider_installation {{\n{mirror_block if names else empty_mirror_block}}}\n".encode()
    )


def _find_verified_packages(mirror: Path, address: str, digests: str | list[str]) -> list[Path]:
    if isinstance(digests, str):
        digests = [digests]
    name, _, version = address.rpartition("/")
    candidates = sorted((mirror / name).glob(f"terraform-provider-{name.rpartition('/')[2]}_{version}_*.zip"))
    if not candidates:
        raise BadInput(
            f"the mirror {mirror} has no package of {address}",
            hint=f"run `terraform providers mirror {shlex.quote(str(mirror))}` in the workspace's folder",
        )
    # A mirror may hold the zips of other platforms too. The sandbox sees only the listed ones.
    verified_packages = [package for package in candidates if _compute_file_sha256(package) in digests]
    if not verified_packages:
        raise PolicyDenied(
            f"{candidates[0]} is not the package that terraform.providers lists",
            rule=PLAN_ONLY_RULE,
            hint=f"compare `sha256sum {candidates[0]}` with the release before you list it",
        )
    return verified_packages


def _compute_file_sha256(package: Path) -> str:
    with package.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()

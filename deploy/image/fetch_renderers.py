"""Puts conda-forge's builds of Helm, Helmfile, Kustomize and OpenTofu, with their licences, into a folder of the image.

Usage: fetch_renderers.py FOLDER [terraform] [terragrunt]. Each download is checked against its hash. On an architecture without pinned
builds the image gets none of them, and whatever needs one is refused with that reason.
"""

import hashlib
import io
import platform
import shutil
import sys
import tarfile
import tempfile
import urllib.request
import zipfile
from pathlib import Path

CHANNEL = "https://conda.anaconda.org/conda-forge"
PACKAGES = {
    "x86_64": {
        "helm": (
            "linux-64/kubernetes-helm-4.2.0-h519d9b9_0.conda",
            "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b",
        ),
        "helmfile": (
            "linux-64/helmfile-1.5.2-hfc2019e_0.conda",
            "4af62a6f581b3c221948ad513ac23d125853b5c64799b98239596853d49493ea",
        ),
        "kustomize": (
            "linux-64/kustomize-5.8.1-ha8f183a_0.conda",
            "be2209a7226f840c39efa6a794706dbabcea5638fa4c31c658b513a95d3c8856",
        ),
        "terraform": (
            "linux-64/terraform-1.15.5-h76a2195_0.conda",
            "d44ba975db5801a2e841c0aebfc1d6743c7010450ab38d196a259102e9cb7c1e",
        ),
        "terragrunt": (
            "linux-64/terragrunt-1.0.6-ha8f183a_0.conda",
            "bed28a0fdffa2fe633ca62e6219b281c96d24d0df6c4187a02bb34e8ed5318e3",
        ),
        "tofu": (
            "linux-64/opentofu-1.11.5-ha770c72_0.conda",
            "e960bb0f76a530a78c50a36f9e4cbfc69c64dcf2162382a1d250afa7f8dca27b",
        ),
    },
}
ON_REQUEST = {"terraform", "terragrunt"}
"""Terraform's licence is the team's to accept, and few teams need Terragrunt's 130 MB."""


def install_program(name: str, package: str, sha256: str, prefix: Path) -> None:
    """Download a package, and copy its program and licences below `prefix`."""
    with urllib.request.urlopen(f"{CHANNEL}/{package}", timeout=300) as response:  # noqa: S310 - a fixed HTTPS URL
        content = response.read()
    if hashlib.sha256(content).hexdigest() != sha256:
        sys.exit(f"{package} does not have the pinned hash")
    with zipfile.ZipFile(io.BytesIO(content)) as archive, tempfile.TemporaryDirectory() as folder:
        for member in archive.namelist():
            if member.endswith(".tar.zst"):
                with tarfile.open(fileobj=archive.open(member), mode="r|zst") as files:
                    files.extractall(folder, filter="data")
        shutil.copy(Path(folder, "bin", name), prefix / "bin")
        shutil.copytree(Path(folder, "info", "licenses"), prefix / "share" / "licenses" / name)


if __name__ == "__main__":
    destination = Path(sys.argv[1])
    (destination / "bin").mkdir(parents=True)
    packages = PACKAGES.get(platform.machine(), {})
    requested_programs = set(sys.argv[2:])
    if unknown_programs := requested_programs - packages.keys():
        sys.exit(f"no pinned build of {', '.join(sorted(unknown_programs))} for {platform.machine()}")
    for program in sorted((packages.keys() - ON_REQUEST) | requested_programs):
        package_path, package_hash = packages[program]
        install_program(program, package_path, package_hash, destination)

"""Takes the names of container images apart.

`split_image_name` accepts any text and keeps the parts as written. `parse_image_reference` validates as
container runtimes do and fills in their defaults; only its parts are safe to use in a URL path.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

DOCKER_HUB = "docker.io"
MAX_REFERENCE_LENGTH = 600
DIGEST_REGEX = r"(?:sha256:[0-9a-f]{64}|sha512:[0-9a-f]{128})"
_DOCKER_HUB_ALIASES = ("index.docker.io", "registry-1.docker.io")
_HOST_PATTERN = re.compile(r"[A-Za-z0-9][A-Za-z0-9.-]*(?::[0-9]{1,5})?")
_NAME_PATTERN = re.compile(
    r"(?P<repository>[a-z0-9]+(?:(?:[._/]|__|-+)[a-z0-9]+)*)"
    rf"(?::(?P<tag>\w[\w.-]{{0,127}}))?(?:@(?P<digest>{DIGEST_REGEX}))?",
    re.ASCII,
)


@dataclass(frozen=True)
class ImageName:
    """The parts of `repository:tag@digest` as written. The repository includes the registry and its port."""

    repository: str
    tag: str
    digest: str

    @property
    def base_name(self) -> str:
        return shorten_image_name(self.repository)

    @property
    def version(self) -> str:
        """The digest or, without one, the tag that a runtime pulls."""
        return self.digest or self.tag or "latest"


def split_image_name(image: str) -> ImageName:
    tagged_name, _, digest = image.partition("@")
    folder, slash, last_segment = tagged_name.rpartition("/")
    base_name, _, tag = last_segment.partition(":")
    return ImageName(repository=f"{folder}{slash}{base_name}", tag=tag, digest=digest)


def shorten_image_name(image: str) -> str:
    """Remove the registry and the folders. The tag and the digest stay."""
    return image.rpartition("/")[2]


@dataclass(frozen=True, order=True)
class ImageReference:
    """A full image name. It has a tag, a digest or both; a runtime pulls the digest if there is one."""

    host: str
    repository: str
    tag: str = ""
    digest: str = ""

    def __str__(self) -> str:
        text = f"{self.host}/{self.repository}"
        if self.tag:
            text += f":{self.tag}"
        if self.digest:
            text += f"@{self.digest}"
        return text

    def has_same_repository(self, other: ImageReference) -> bool:
        return self.host == other.host and self.repository == other.repository


def normalize_host(host: str) -> str:
    host = host.lower().removesuffix(":443")
    return DOCKER_HUB if host in _DOCKER_HUB_ALIASES else host


def parse_image_reference(text: str) -> ImageReference | None:
    """Return the reference with Docker's defaults filled in, or None if the text is no reference."""
    if len(text) > MAX_REFERENCE_LENGTH:
        return None
    host, slash, name = text.partition("/")
    if not slash or not ("." in host or ":" in host or host == "localhost"):
        host = DOCKER_HUB
        name = text
    match = _NAME_PATTERN.fullmatch(name)
    if not match or not _HOST_PATTERN.fullmatch(host):
        return None
    host = normalize_host(host)
    repository = match["repository"]
    if host == DOCKER_HUB and "/" not in repository:
        repository = f"library/{repository}"
    if match["digest"]:
        return ImageReference(host, repository, tag=match["tag"] or "", digest=match["digest"])
    return ImageReference(host, repository, tag=match["tag"] or "latest")

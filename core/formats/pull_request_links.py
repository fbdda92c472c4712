"""Parses the link to a pull request on GitHub, GitLab, Gitea, Forgejo, Bitbucket Cloud or Azure DevOps."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.core.formats.git_address import GitAddress

_LINK_PATTERN = re.compile(
    r"<?(https?://[^\s?#|<>\\]{1,400}?)(?:/-)?/(?:pulls?|merge_requests|pull-?requests?)/([1-9][0-9]{0,8})"
    r"(?:[/?#|>.].*)?",
    re.IGNORECASE,
)
"""Slack writes a link as `<URL|label>`."""


@dataclass(frozen=True)
class PullRequestLink:
    """The repository and the number that a link names."""

    address: GitAddress
    number: int

    def matches_clone_url(self, clone_url: str) -> bool:
        """Compare the host and the whole path. The port differs between SSH and HTTPS."""
        web_address = GitAddress.from_text(GitAddress.from_text(clone_url).web_url)
        return _identify_repository(web_address) == _identify_repository(self.address)


def parse_pull_request_link(text: str) -> PullRequestLink | None:
    """Return None unless the whole text is such a link. Nothing is requested from its host."""
    match = _LINK_PATTERN.fullmatch(text.strip())
    if match is None:
        return None
    return PullRequestLink(GitAddress.from_text(match[1]), int(match[2]))


def _identify_repository(address: GitAddress) -> str:
    host = address.host.casefold()
    repository = address.repository.casefold()
    if host.endswith(".visualstudio.com"):  # the earlier address of Azure DevOps
        organization = host.partition(".")[0]
        return f"dev.azure.com/{organization}/{repository.removeprefix('defaultcollection/')}"
    return f"{host}/{repository}"

"""Uses Git repositories as knowledge sources.

It fetches a source, pins it to a commit, and reads the history of its files.
"""

from interlock.index.git.clone import Remote
from interlock.index.git.repository import Repository, repository_of

__all__ = ["Remote", "Repository", "repository_of"]

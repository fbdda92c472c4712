"""Replaces the copies of declared secrets in the trees of a change, before anything is rendered or quoted from them.

The review judges the real trees too, if they differ.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.index.declared_secrets import DeclaredSecrets, collect_tree_secrets
from interlock.index.git.past_secrets import add_earlier_values
from interlock.index.sensitive_values import SensitiveNames, hide_sensitive_values
from interlock.tools.iac.drafts.editing.files import redact_file
from interlock.tools.iac.drafts.editing.repository import DraftRepository
from interlock.tools.iac.drafts.review.ranges import CommitRange, require_git
from interlock.tools.iac.drafts.review.trees import ChangedTrees


def hide_declared_copies(
    trees: ChangedTrees, repository: DraftRepository, commits: CommitRange
) -> ChangedTrees:
    """Replace what today's source, either side or a recent commit declares.

    Number the markers, so that a change remains one.
    """
    marks = SensitiveNames()
    own_secrets = DeclaredSecrets.from_parts(
        collect_tree_secrets(files, marks) for files in (trees.before, trees.after)
    )
    repository.redact_source.add_past_secrets(own_secrets)
    add_earlier_values(
        repository.redact_source,
        require_git(repository),
        commits=list(filter(None, [commits.base, commits.head])),
        is_visible=lambda path: not repository.is_hidden(path),
    )
    secrets = repository.redact_source.declared_secrets

    def list_visible_copies(path: str, content: bytes) -> list[str]:
        """A value that is hidden anyway stays, because a replacement makes the review render twice."""
        if own_secrets.has_file(path) or not secrets.find_copies(content):
            return []
        unmarked_content = hide_sensitive_values(path, content, marks, lambda _: "")
        return secrets.find_copies(redact_file(path, unmarked_content, repository.redact) or b"")

    numbers: dict[str, int] = {}
    before = dict(trees.before)
    after = dict(trees.after)
    for path in sorted({*before, *after}):
        contents = dict.fromkeys(files[path] for files in (before, after) if path in files)
        copies = [spelling for content in contents for spelling in list_visible_copies(path, content)]
        for spelling in sorted(copies, key=len, reverse=True):
            marker = f"<secret:declared#{numbers.setdefault(spelling, len(numbers) + 1)}>"
            for files in (before, after):
                if path in files:
                    files[path] = files[path].replace(spelling.encode(), marker.encode())
    return replace(trees, before=before, after=after) if numbers else trees

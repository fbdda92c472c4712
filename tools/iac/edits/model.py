"""The question and the answer of a search for an edit. Both pass between processes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.approvals.pull_requests.repositories import Splice, apply_splices
from interlock.approvals.settings import TerraformFolder
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.file_tree import Files
from interlock.tools.iac.rendering.kubernetes.deliveries import Delivery


@dataclass(frozen=True)
class EditSearch:
    """The changes to a live object, and where its code is: in `terraform`, or else in the first of `deliveries`.

    The other deliveries read the same branch, and must not be affected.
    """

    subject: KubeObject
    changes: Sequence[FieldChange]
    deliveries: tuple[Delivery, ...] = ()
    terraform: TerraformFolder | None = None


@dataclass(frozen=True)
class FileEdit:
    """The splices (replacements of byte ranges) to apply to one file."""

    path: str
    splices: tuple[Splice, ...]

    def apply_to_files(self, files: Files) -> dict[str, bytes]:
        """Return the edited content of the file, keyed by its path."""
        return {self.path: apply_splices(files[self.path], self.splices)}


@dataclass(frozen=True)
class CheckedEdit:
    """An edit, with the checks that it passed and the gaps that could not be checked.

    `inputs` is the digest of what the edit depends on, or '' if that is not known.
    """

    edit: FileEdit
    checks: tuple[str, ...]
    gaps: tuple[str, ...] = ()
    inputs: str = ""
    findings: tuple[ChangeFinding, ...] = ()

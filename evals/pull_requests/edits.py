"""Tries the edit of a pull request on values of public repositories, and judges it without the product.

Each REPOSITORY is a Git directory; its HEAD is read. Values are drawn at random from what its folders render to. An edit is right
when one value on one line differs, its rendering differs in that field alone, and no other overlay renders otherwise. Needs
kubectl and helm on the PATH, and hcl2tojson of python-hcl2.
"""

from __future__ import annotations

import io
import random
import re
import subprocess  # noqa: TID251 - unpacks the repositories
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.pull_requests.cases import NAMESPACE, RELEASE, Checkout, Environment, Flat, Json, fields
from interlock.approvals.pull_requests.repositories import Snapshot, apply_splices
from interlock.approvals.settings import TerraformFolder
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import join_repository_path
from interlock.tools.iac.edits.manifests import build_manifest_edit
from interlock.tools.iac.edits.model import FileEdit
from interlock.tools.iac.edits.terraform import build_terraform_edit
from interlock.tools.iac.rendering.kubernetes.deliveries import Delivery

_A_FILE = re.compile(r"\.(ya?ml|json|tf|tfvars)\b")
_MOST_FOLDERS = 40


@dataclass(frozen=True)
class Case:
    """One field of one rendering."""

    environment: Environment
    before: Flat
    key: tuple[str, ...]

    @property
    def change(self) -> FieldChange:
        """To a value that is nowhere in a repository."""
        old, last = self.before[self.key], self.key[-1]
        if last == "image":
            tagged = re.sub(r"(:[^/:@]+)?(@.*)?$", ":7.10", str(old), count=1)
            new: Json = f"{str(old)[:-6]}abcdef" if "@" in str(old) else tagged
        else:
            new = {"cpu": "1750m", "memory": "777Mi"}.get(last) or int(old) + 11
        return FieldChange(self.key[2:], str(old) if isinstance(new, str) else old, new)

    @property
    def subject(self) -> KubeObject:
        """As much of the live object as an edit looks at."""
        own = self.key[:2]
        names = dict.fromkeys(
            key[6][1:-1] for key in self.before if key[:2] == own and key[5:6] == ("containers",) and key[6:]
        )
        namespace = self.before.get((*own, "metadata", "namespace")) or NAMESPACE
        template: Json = {"spec": {"containers": [{"name": name} for name in names]}}
        return KubeObject(
            {
                "kind": own[0],
                "metadata": {"name": own[1], "namespace": namespace},
                "spec": {"template": template},
            }
        )


@click.command(help=__doc__)
@click.argument(
    "repositories", nargs=-1, required=True, type=click.Path(exists=True, file_okay=False, path_type=Path)
)
@click.option(
    "--hcl2", required=True, type=click.Path(exists=True, path_type=Path), help="The program hcl2tojson."
)
@click.option("--each", default=6, show_default=True, help="Values of each form from each repository.")
@click.option("--seed", default=1, show_default=True)
def main(repositories: tuple[Path, ...], hcl2: Path, each: int, seed: int) -> None:
    """Try, judge, and report."""
    tally: Counter[tuple[str, str]] = Counter()
    for repository in repositories:
        with tempfile.TemporaryDirectory() as folder:
            trials = Trials(Checkout(Path(folder), hcl2), _checked_out(repository, Path(folder)))
            for case in trials.drawn(each, random.Random(seed)):
                outcome, why = trials.judged(case)
                tally[case.environment.form, outcome] += 1
                click.echo(
                    f"{outcome:8} {case.environment.form}: {case.environment} {case.key[1]} {'.'.join(case.key[-2:])}\n         {why}"
                )
    figures = _figures(tally, len(repositories))
    report(figures)
    sys.exit(0 if all(figure.holds for figure in figures) else 1)


def _checked_out(repository: Path, folder: Path) -> Snapshot:
    """The regular files of HEAD, also on disk. A partial clone may lack some."""
    git = ["git", "-C", str(repository)]
    listed = subprocess.run([*git, "ls-tree", "-rz", "HEAD"], capture_output=True, check=True).stdout.decode()
    entries = [(line[12:52], line[53:]) for line in listed.split("\0") if line.startswith("100")]
    names = "".join(f"{blob}\n" for blob, _ in entries).encode()
    stream = io.BytesIO(
        subprocess.run([*git, "cat-file", "--batch"], input=names, capture_output=True, check=True).stdout
    )
    files = {}
    for _, path in entries:
        size = stream.readline().split()[-1]
        if size != b"missing":
            files[path] = stream.read(int(size) + 1)[:-1]
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_bytes(files[path])
    return Snapshot(files)


class Trials:
    """The cases of one repository."""

    def __init__(self, checkout: Checkout, snapshot: Snapshot) -> None:
        self._checkout, self._snapshot = checkout, snapshot
        self._environments = list(checkout.environments())
        self._unedited = cache(checkout.render)

    def drawn(self, most: int, rng: random.Random) -> Iterator[Case]:
        """So many of each form, spread over its folders."""
        for form in dict.fromkeys(each.form for each in self._environments):
            folders = [each for each in self._environments if each.form == form]
            rng.shuffle(folders)
            groups: list[list[Case]] = []
            for environment in folders[:_MOST_FOLDERS]:
                if len(groups) < most and (keys := fields(before := self._unedited(environment))):
                    groups.append([Case(environment, before, key) for key in rng.sample(keys, len(keys))])
            yield from [group[turn] for turn in range(most) for group in groups if turn < len(group)][:most]

    def judged(self, case: Case) -> tuple[str, str]:
        """`right`, `refused`, `unnamed` for a refusal without a file, or `wrong`; and why."""
        try:
            edit = self._edit(case)
        except BadInput as error:
            return "refused" if _A_FILE.search(error.message) else "unnamed", error.message
        file = self._checkout.root / edit.path
        before = file.read_bytes()
        after = apply_splices(before, edit.splices)
        others = self._other_overlays(case.environment, edit.path)
        again = (
            self._checkout.render(case.environment)
            if case.environment.form in ("chart", "values alone")
            else case.before
        )
        file.write_bytes(after)
        try:
            fault = _bytes_fault(before, after) or _rendering_fault(
                case, again, self._checkout.render(case.environment)
            )
            fault = fault or next(
                (
                    f"{each} changes too"
                    for each in others
                    if self._checkout.render(each) != self._unedited(each)
                ),
                "",
            )
        finally:
            file.write_bytes(before)
        (splice,) = edit.splices
        return (
            "wrong" if fault else "right",
            f"{edit.path}:{splice.line}: {splice.old} -> {splice.new} {fault}",
        )

    def _other_overlays(self, own: Environment, path: str) -> list[Environment]:
        """All but the one that holds the file, where that is called a base or lies inside the edited one."""
        overlays = [each for each in self._environments if each.form == own.form == "overlay" and each != own]
        parts = [
            each for each in overlays if "base" in each.folder or each.folder.startswith(f"{own.folder}/")
        ]
        return [
            each
            for each in overlays
            if not (each in parts and path.startswith(each.folder)) and self._unedited(each)
        ]

    def _edit(self, case: Case) -> FileEdit:
        environment, changes = case.environment, [case.change]
        if environment.form == "terraform":
            root = TerraformFolder.model_construct(repository="public/repository", folder=environment.folder)
            return build_terraform_edit(self._snapshot, root=root, subject=case.subject, changes=changes).edit
        alone = environment.form == "values alone"
        values = "values.yaml" if alone else environment.values
        delivery = Delivery(
            "Application shop", "", "", None if alone else environment.folder, namespace=NAMESPACE, release=RELEASE,
            chart=environment.folder.rpartition("/")[2], value_files=(join_repository_path(environment.folder, values),) if values else (),
        )  # fmt: skip
        return build_manifest_edit(self._snapshot, "public/repository", delivery, case.subject, changes).edit


def _bytes_fault(before: bytes, after: bytes) -> str:
    """One word of one line may differ. Indentation, comment and line end are words and blanks like any other."""
    old, new = (re.split(rb"([\s,{}]+)", each) for each in (before, after))
    differing = sum(one != other for one, other in zip(old, new, strict=False))
    return "" if len(old) == len(new) and differing == 1 else "more than one word differs"


def _rendering_fault(case: Case, again: Flat, after: Flat) -> str:
    """`again` is a second rendering without the edit: it shows what a chart draws at random."""
    before = case.before
    differing = {
        key
        for key in before.keys() | after.keys()
        if before.get(key) != after.get(key) and before.get(key) == again.get(key)
    }
    if after.get(case.key) != case.change.after:
        return f"the field is {after.get(case.key)}"
    return f"also changes {'.'.join(min(differing - {case.key}))}" if differing != {case.key} else ""


def _figures(tally: Counter[tuple[str, str]], repositories: int) -> list[Figure]:
    def count(outcome: str) -> int:
        return sum(number for (_, each), number in tally.items() if each == outcome)

    forms = sorted({form for form, _ in tally})
    parts = [
        f"{form} {tally[form, 'right']} of {sum(number for (each, _), number in tally.items() if each == form)}"
        for form in forms
    ]
    peer = f"{tally.total()} values of {repositories} repositories; edited rightly: {', '.join(parts)}"
    return [
        Figure(
            "right edits", count("right"), f"of {tally.total()} values", ">=40", peer, count("right") >= 40
        ),
        Figure("wrong edits", count("wrong"), "values", "0", peer, not count("wrong")),
        Figure("refused with the file", count("refused"), "values", "none", peer, holds=True),
        Figure("refused without a file", count("unnamed"), "values", "0", peer, not count("unnamed")),
    ]

"""The one folder in which a sandboxed program may write.

Bubblewrap mounts it at /tmp, in memory. Seatbelt and Landlock cannot mount, so there it is a private folder on the
disk, and a caller moves the paths that it passes.
"""

from __future__ import annotations

import os
import re
import shutil
from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from dataclasses import replace
from pathlib import Path

from interlock.core.process.bubblewrap import find_bubblewrap_problem
from interlock.core.process.launch import Finished, LaunchSpec
from interlock.core.process.private_folder import open_private_folder
from interlock.core.process.sandbox import Sandbox

MOUNTED_SCRATCH = Path("/tmp")  # noqa: S108 - the sandbox's own
_MAX_COPIED_BYTES = 4_096
_SCRATCH_ARGUMENT_PATTERN = re.compile(r"\A(-[\w-]+=|)/tmp(?=/|\Z)")


def find_seatbelt_program() -> str:
    """Return the path of macOS's `sandbox-exec`, or '' on a system without it."""
    search_path = os.pathsep.join(("/usr/bin", os.environ.get("PATH", os.defpath)))
    return shutil.which("sandbox-exec", path=search_path) or ""


def open_scratch_folder() -> AbstractContextManager[Path]:
    """Provide a value for `Sandbox.scratch`. A folder on the disk is deleted when the context exits."""
    if find_seatbelt_program() or find_bubblewrap_problem():
        return open_private_folder()
    return nullcontext(MOUNTED_SCRATCH)


def use_scratch_on_disk(sandbox: Sandbox) -> AbstractContextManager[Path]:
    """Provide the sandbox's scratch folder, or else a new one. It is never this machine's /tmp."""
    if sandbox.scratch is None or sandbox.scratch == MOUNTED_SCRATCH:
        return open_private_folder()
    return nullcontext(sandbox.scratch)


def move_to_scratch(argument: str, scratch: Path) -> str:
    """Return `/tmp/NAME` or `-option=/tmp/NAME` with the path in `scratch`. Any other text stays as it is."""
    return _SCRATCH_ARGUMENT_PATTERN.sub(lambda match: f"{match[1]}{scratch}", argument)


def move_launch_to_scratch(spec: LaunchSpec, covered: Mapping[Path, bytes], scratch: Path) -> LaunchSpec:
    """Make `scratch` the home. Point the arguments and variables that name a covered file or its folder there."""
    new_paths = _write_covers(covered, scratch)
    argv = [new_paths.get(argument, argument) for argument in spec.argv]
    environment = {name: new_paths.get(value, value) for name, value in spec.environment.items()}
    environment |= {"HOME": str(scratch), "TMPDIR": str(scratch)}
    return replace(spec, argv=argv, environment=environment, cwd=spec.cwd or scratch)


def rename_scratch_in_output(finished: Finished, scratch: Path) -> Finished:
    """Call the scratch folder /tmp, so that every confinement gives the same output."""
    renaming = (bytes(scratch), bytes(MOUNTED_SCRATCH))
    return replace(finished, out=finished.out.replace(*renaming), err=finished.err.replace(*renaming))


def _write_covers(covered: Mapping[Path, bytes], scratch: Path) -> dict[str, str]:
    """Write each cover to `scratch`. Return the new paths of the files and of their folders, by the old ones."""
    new_paths: dict[str, str] = {}
    for number, (path, content) in enumerate(covered.items()):
        if not content:
            continue
        view = scratch / f"cover-{number}"
        view.mkdir()
        (view / path.name).write_bytes(content)
        new_paths[str(path)] = str(view / path.name)
        if path.parent != MOUNTED_SCRATCH:
            _mirror_folder(path.parent, view, covered)
            new_paths[str(path.parent)] = str(view)
    return new_paths


def _mirror_folder(folder: Path, view: Path, covered: Mapping[Path, bytes]) -> None:
    """Link the entries that are not covered. Small files are copied, because Git refuses a link as HEAD."""
    for entry in folder.iterdir():
        mirrored_entry = view / entry.name
        # The disk may ignore case, and `CONFIG` must not replace the cover of `config`.
        if entry in covered or mirrored_entry.exists():
            continue
        if entry.is_file() and not entry.is_symlink() and entry.stat().st_size <= _MAX_COPIED_BYTES:
            shutil.copyfile(entry, mirrored_entry)
        else:
            mirrored_entry.symlink_to(entry)

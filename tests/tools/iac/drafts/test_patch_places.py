"""After a colleague's edits, the real `git apply` puts a draft's edit into its own block or refuses the patch."""

import random
import subprocess

import pytest

from interlock.core.drafts.model import DraftFile, Hunk
from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.patch import format_file_patch

pytestmark = pytest.mark.system
LAYOUTS = {
    "values.yaml": ("{name}:\n", "  {key}: {value}\n", ""),
    "list.yaml": ("- name: {name}\n", "  {key}: {value}\n", ""),
    "documents.yaml": ("kind: App\nmetadata:\n  name: {name}\nspec:\n", "  {key}: {value}\n", "---\n"),
    "main.tf": ('module "{name}" {{\n', "  {key} = {value}\n", "}}\n\n"),
    "app.ini": ("[{name}]\n", "{key} = {value}\n", "\n"),
}


def format_file(path, blocks):
    start, row, end = LAYOUTS[path]
    return "".join(
        start.format(name=name)
        + "".join(row.format(key=key, value=value) for key, value in settings.items())
        + end.format()
        for name, settings in blocks.items()
    )


def change_setting(blocks, name, key, value):
    return {**blocks, name: {**blocks[name], key: value}}


def build_patch(path, old_text, new_text):
    redact = Redactor().clean_text
    file = DraftFile.from_hunks(
        path, old_text.encode(), [Hunk(start=0, end=len(old_text), text=new_text)], None
    )
    return format_file_patch(
        file, ChangedFile.from_contents(path, old_text.encode(), new_text.encode(), redact), redact
    )


def apply_patch(file, text, patch):
    file.write_text(text)
    subprocess.run(["git", "apply"], input=patch.encode(), cwd=file.parent, capture_output=True, check=False)
    return file.read_text()


@pytest.mark.parametrize("has_secret", [False, True])
@pytest.mark.parametrize("path", LAYOUTS)
def test_an_edit_never_lands_in_a_twin_block(tmp_path, path, has_secret):
    generator = random.Random(path)
    for _ in range(12):
        keys = [f"limit_{number}" for number in range(generator.randint(7, 16))]
        names = ["dev", "staging", "prod"]
        blocks = {name: dict.fromkeys(keys, 2) for name in names}
        if has_secret:
            blocks["database"] = {"password": '"Zk8fJ2mQ9xL4"'}
        name = generator.choice(names)
        index = generator.randrange(3, len(keys) - 3)
        nearby_keys = generator.sample([*keys[index - 3 : index], *keys[index + 1 : index + 4]], 2)
        for key in nearby_keys[: generator.randint(0, 2)]:  # this block is one release ahead
            blocks = change_setting(blocks, name, key, 3)
        old_text = format_file(path, blocks)
        new_text = format_file(path, change_setting(blocks, name, keys[index], 0))
        patch = build_patch(path, old_text, new_text)
        assert "Zk8fJ2mQ9xL4" not in patch
        assert apply_patch(tmp_path / path, old_text, patch) == new_text

        later_blocks = blocks | dict.fromkeys(names, blocks[name])  # a colleague promotes the release
        later_blocks = change_setting(later_blocks, name, generator.choice(nearby_keys), 4)
        later_text = format_file(path, later_blocks)
        right_text = format_file(path, change_setting(later_blocks, name, keys[index], 0))
        assert apply_patch(tmp_path / path, later_text, patch) in (later_text, right_text), patch


def test_an_edit_without_a_twin_keeps_three_lines_of_context():
    text = "".join(f"limit_{number}: 2\n" for number in range(20))
    assert "@@ -7,7 +7,7 @@" in build_patch("values.yaml", text, text.replace("_9: 2", "_9: 0"))

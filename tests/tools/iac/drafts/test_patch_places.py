"""The real `git apply` accepts a draft's patch for the drafted version of a file, and for no other."""

import random
import subprocess

import pytest

from interlock.core.drafts.model import DraftFile, Hunk
from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.patch import format_file_patch

pytestmark = pytest.mark.system
SECRET = '"Zk8fJ2mQ9xL4"'
YAML_ROW = "  {}: {}\n"
NESTED_ROW = "    {}: {}\n"
HCL_ROW = "  {} = {}\n"
JSON_ROW = '    "{}": {},\n'
# The lines before an environment's settings, one setting, and the lines after them.
LAYOUTS = {
    "values.yaml": ("NAME:\n", YAML_ROW, ""),
    "anchor.yaml": ("NAME: &NAME\n", YAML_ROW, ""),
    "comment.yaml": ("# the NAME settings\nNAME:  # note\n", YAML_ROW, ""),
    "documents.yaml": ("---\nkind: App\nmetadata:\n  name: web\n  namespace: NAME\nspec:\n", YAML_ROW, ""),
    "data_first.yaml": ("---\ndata:\n", YAML_ROW, "kind: ConfigMap\nmetadata:\n  name: web-NAME\n"),
    "annotations.yaml": ("---\nkind: Ingress\nmetadata:\n  annotations:\n", NESTED_ROW, "  name: NAME\n"),
    "kubectl_list.yaml": ("- data:\n", NESTED_ROW, "  kind: ConfigMap\n  metadata:\n    name: NAME\n"),
    "spring.yaml": ("---\nspring:\n  profiles: NAME\nserver:\n", YAML_ROW, ""),
    "spring_last.yaml": ("---\nserver:\n", YAML_ROW, "spring:\n  profiles: NAME\n"),
    "flow.yaml": ("---\nkind: App\nmetadata: {name: web, namespace: NAME}\nspec:\n", YAML_ROW, ""),
    "list_name_last.yaml": ("- chart: web\n", YAML_ROW, "  name: NAME\n"),
    "list_same_name.yaml": ("- name: web\n  namespace: NAME\n", YAML_ROW, ""),
    "main.tf": ('module "NAME" {\n', HCL_ROW, "}\n\n"),
    "alias_last.tf": ('provider "aws" {\n', HCL_ROW, '  alias = "NAME"\n}\n\n'),
    "heredoc.tf": ('module "NAME" {\n  values = [<<EOT\npool_RELEASE:\n', YAML_ROW, "EOT\n  ]\n}\n\n"),
    "environments.tfvars": ("NAME = {\n", HCL_ROW, "}\n"),
    "app.json": ('  "NAME": {\n', JSON_ROW, "  },\n"),
    "name_first.json": ('  {\n    "name": "NAME",\n', JSON_ROW, "  },\n"),
    "name_last.json": ("  {\n", JSON_ROW, '    "name": "NAME"\n  },\n'),
    "app.toml": ('[[env]]\nname = "NAME"\n', "{} = {}\n", "\n"),
    "sub_table.toml": ('[[env]]\nname = "NAME"\n[env.pool_RELEASE]\n', "{} = {}\n", "\n"),
    "app.ini": ("[NAME]\n", "{} = {}\n", "\n"),
}


def format_blocks(path, blocks, keys):
    start, row, end = LAYOUTS[path]
    texts = []
    for name, release in blocks:
        values = {"release": release, "size": 77, "password": SECRET}
        rows = "".join(row.format(key, values.get(key, 1)) for key in keys)
        texts.append((start + rows + end).replace("NAME", name).replace("RELEASE", str(release)))
    return texts


def draft_staging_edit(generator, path, keys):
    """Return the environments with their releases, and the file before and after an edit of staging."""
    blocks = [("staging", 6), *generator.sample([("dev", 5), ("prod", 5)], generator.randint(0, 2))]
    generator.shuffle(blocks)
    generator.shuffle(keys)
    texts = format_blocks(path, blocks, keys)
    new_texts = [text.replace("77", "11") if "staging" in text else text for text in texts]
    return blocks, "".join(texts), "".join(new_texts)


def iter_later_blocks(blocks):
    index = blocks.index(("staging", 6))
    yield [(name, release + 1) for name, release in blocks]
    yield [*blocks[:index], ("qa", 6), *blocks[index:]]
    yield [*blocks[: index + 1], ("qa", 6), *blocks[index + 1 :]]
    yield [*blocks[:index], ("staging", 7), ("qa", 6), *blocks[index + 1 :]]
    yield [*blocks, ("qa", 6)]
    yield [(name, 6) for name, _ in blocks if name != "staging"]
    if len(blocks) > 1:
        yield blocks[::-1]


def build_patch(path, old_text, new_text, is_long=False):
    redact = Redactor().clean_text
    old_content = old_text.encode()
    file = DraftFile.from_hunks(path, old_content, [Hunk(start=0, end=len(old_content), text=new_text)], None)
    change = ChangedFile.from_contents(path, old_content, new_text.encode(), redact)
    return format_file_patch(file, change, redact, is_long=is_long)


def apply_patch(file, text, patch):
    file.write_bytes(text.encode())
    subprocess.run(["git", "apply"], input=patch.encode(), cwd=file.parent, capture_output=True, check=False)
    return file.read_bytes().decode()


@pytest.mark.parametrize("path", LAYOUTS)
def test_a_patch_changes_nothing_after_any_promotion(tmp_path, path):
    generator = random.Random(path)
    for is_long in (False, False, False, True):
        keys = ["release", "size", *(f"limit_{number}" for number in range(generator.choice([0, 6, 30])))]
        blocks, old_text, new_text = draft_staging_edit(generator, path, keys)
        patch = build_patch(path, old_text, new_text, is_long)
        assert ("GIT binary patch" in patch) == is_long
        assert apply_patch(tmp_path / path, old_text, patch) == new_text
        for later_blocks in iter_later_blocks(blocks):
            later_text = "".join(format_blocks(path, later_blocks, keys))
            assert apply_patch(tmp_path / path, later_text, patch) == later_text, patch


@pytest.mark.parametrize("path", LAYOUTS)
def test_a_file_with_a_secret_gets_no_patch(path):
    generator = random.Random(path)
    for is_long in (False, False, False, True):
        _, old_text, new_text = draft_staging_edit(generator, path, ["release", "size", "password"])
        assert build_patch(path, old_text, new_text, is_long) is None


def test_a_patch_fits_only_its_own_text_whatever_the_line_ends(tmp_path):
    generator = random.Random(3)
    file = tmp_path / "notes.txt"
    for _ in range(150):
        pieces = ["a", "a\n", "b\n", "\n", *generator.choice([[], [], ["a\r\n"]])]
        old_text, new_text, extra_text = (
            "".join(generator.choices(pieces, k=generator.randint(minimum, 4))) for minimum in (0, 0, 1)
        )
        if old_text == new_text:
            continue
        patch = build_patch(file.name, old_text, new_text)
        assert apply_patch(file, old_text, patch) == new_text, patch
        for later_text in (old_text + extra_text, extra_text + old_text):
            assert apply_patch(file, later_text, patch) == later_text, patch

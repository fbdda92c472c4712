"""After a colleague's edits, the real `git apply` puts a draft's edit into its own block or refuses the patch."""

import random
import subprocess

import pytest

from interlock.core.drafts.model import DraftFile, Hunk
from interlock.core.redaction import Redactor
from interlock.tools.iac.drafts.editing.files import ChangedFile
from interlock.tools.iac.drafts.editing.patch import format_file_patch

pytestmark = pytest.mark.system
NAMES = ["dev", "staging", "prod"]
SECRET = '"Zk8fJ2mQ9xL4"'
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


def build_twin_blocks(generator, secret_place):
    keys = [f"limit_{number}" for number in range(generator.choice([7, 10, 16, 60]))]
    rows = [(key, 2) for key in keys]
    if secret_place == "inside":
        for key in generator.sample(["password", "api_key"], generator.randint(1, 2)):
            rows.insert(generator.randrange(len(rows) + 1), (key, SECRET))
    blocks = {name: dict(rows) for name in NAMES}
    return keys, blocks | ({"database": {"password": SECRET}} if secret_place == "outside" else {})


@pytest.mark.parametrize("secret_place", ["nowhere", "outside", "inside"])
@pytest.mark.parametrize("path", LAYOUTS)
def test_an_edit_never_lands_in_a_twin_block(tmp_path, path, secret_place):
    generator = random.Random(path)
    for _ in range(16):
        keys, blocks = build_twin_blocks(generator, secret_place)
        name = generator.choice(NAMES)
        key = generator.choice(keys)
        index = keys.index(key)
        nearby_keys = [other for other in keys[max(index - 3, 0) : index + 4] if other != key]
        for other in generator.sample([*nearby_keys, "canary"], 2):  # this block is one release ahead
            blocks = change_setting(blocks, name, other, 3)
        old_text = format_file(path, blocks)
        new_text = format_file(path, change_setting(blocks, name, key, 0))
        patch = build_patch(path, old_text, new_text)
        if patch is None:
            assert secret_place == "inside"
            continue
        assert SECRET not in patch
        assert apply_patch(tmp_path / path, old_text, patch) == new_text

        later_blocks = blocks | dict.fromkeys(
            [*NAMES, "qa"], blocks[name]
        )  # a colleague promotes the release
        later_blocks = change_setting(later_blocks, name, generator.choice(nearby_keys), 4)
        later_text = format_file(path, later_blocks)
        right_text = format_file(path, change_setting(later_blocks, name, key, 0))
        assert apply_patch(tmp_path / path, later_text, patch) in (later_text, right_text), patch


def test_an_edit_without_a_twin_keeps_three_lines_of_context():
    text = "".join(f"limit_{number}: 2\n" for number in range(20))
    assert "@@ -7,7 +7,7 @@" in build_patch("values.yaml", text, text.replace("_9: 2", "_9: 0"))


@pytest.mark.parametrize("secret", [{}, {"password": SECRET}])
@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("path", LAYOUTS)
def test_a_key_that_only_one_block_has_is_no_anchor(tmp_path, path, name, secret):
    first, last = ({f"{letter}{number}": 1 for number in range(25)} for letter in "ab")
    ahead = secret | first | {"release": 8, "max_size": 5} | last
    blocks = dict.fromkeys(NAMES, secret | first | {"release": 7} | last) | {name: ahead}
    new_text = format_file(path, change_setting(blocks, name, "max_size", 0))
    patch = build_patch(path, format_file(path, blocks), new_text)
    if patch is None:
        assert (name, bool(secret)) == ("prod", True)
        return
    assert apply_patch(tmp_path / path, format_file(path, blocks), patch) == new_text
    later_text = format_file(path, change_setting(dict.fromkeys(NAMES, ahead), name, "release", 9))
    assert apply_patch(tmp_path / path, later_text, patch) == later_text


POD = "kind: Deployment\nmetadata:\n  name: web\nspec:\n  containers:\n"
CONTAINER = (
    "  - name: %s\n    env:\n    - name: DB_PASSWORD\n      value: %s\n    limits:\n      memory: %s\n"
)
DATABASE = 'resource "aws_db_instance" "%s" {\n  password = %s\n  port = 5432\n  instance_class = "%s"\n}\n'
FILES_WITH_PASSWORDS = {
    "alone.yaml": POD + CONTAINER % ("web", SECRET, "OLD") + "      cpu: 1\n",
    "sidecar.yaml": POD + CONTAINER % ("web", SECRET, "OLD") + CONTAINER % ("proxy", SECRET, "1Gi"),
    "values.yaml": f"api:\n  password: {SECRET}\n  image:\n    tag: OLD\nworker:\n  image:\n    tag: v1\n",
    "main.tf": DATABASE % ("a", SECRET, "OLD") + DATABASE % ("b", SECRET, "large"),
}


@pytest.mark.parametrize("path", FILES_WITH_PASSWORDS)
def test_a_password_between_the_name_and_the_edit_leaves_a_patch(tmp_path, path):
    old_text = FILES_WITH_PASSWORDS[path]
    new_text = old_text.replace("OLD", "NEW")
    patch = build_patch(path, old_text, new_text)
    assert SECRET not in patch
    assert apply_patch(tmp_path / path, old_text, patch) == new_text


def test_an_inner_name_between_two_passwords_is_no_anchor(tmp_path):
    def format_document(namespace, release, pool=""):
        variables = {"DB_PASSWORD": SECRET, "RELEASE": release, "POOL": pool, "MQ_PASSWORD": SECRET}
        entries = (f"  - name: {name}\n    value: {value}\n" for name, value in variables.items() if value)
        return f"---\nkind: App\nmetadata:\n  namespace: {namespace}\nspec:\n  env:\n{''.join(entries)}"

    old_text = format_document("staging", "r6", "77") + format_document("prod", "r5")
    assert build_patch("apps.yaml", old_text, old_text.replace("77", "11")) is None

"""After a colleague's edits, the real `git apply` puts a draft's edit into its own block or refuses the patch."""

import random
import subprocess
from textwrap import indent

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
    "app.json": ('"{name}": {{\n', '  "{key}": {value},\n', "}},\n"),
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
        assert secret
        return
    assert apply_patch(tmp_path / path, format_file(path, blocks), patch) == new_text
    later_text = format_file(path, change_setting(dict.fromkeys(NAMES, ahead), name, "release", 9))
    assert apply_patch(tmp_path / path, later_text, patch) == later_text


DOCUMENT = "---\nkind: App\nmetadata:\n  namespace: {name}\nspec:\n"
PASSWORD_ENTRY = "    - name: DB_PASSWORD\n      value: {secret}\n"
# The lines before the pool, the pool that only staging has at first, and the lines after it.
PROMOTED_LAYOUTS = {
    "own_variables.yaml": (
        DOCUMENT + "  env:\n    - name: {name}_PASSWORD\n      value: {secret}\n"
        "    - name: RELEASE\n      value: {release}\n",
        "    - name: POOL\n      value: 77\n",
        "    - name: TZ\n      value: utc\n" + PASSWORD_ENTRY,
    ),
    "own_keys.yaml": (
        "{name}:\n  {name}_password: {secret}\n  release: {release}\n",
        "  pool:\n    name: main\n    size: 77\n",
        "  zone: a\n  {name}_api_key: {secret}\n",
    ),
    "copied_secret.yaml": (
        "{name}:\n",
        "  password: {secret}\n  release: {release}\n  pool:\n    name: main\n    size: 77\n    api_key: {secret}\n",
        "  zone: a\n",
    ),
    "sidecar.yaml": (
        DOCUMENT + "  containers:\n  - name: web\n    env:\n" + PASSWORD_ENTRY + "    image: {release}\n",
        "  - name: proxy\n    memory: 77\n    env:\n" + PASSWORD_ENTRY,
        "",
    ),
}


@pytest.mark.parametrize("names", [("staging", "prod"), ("prod", "staging"), ("staging",)])
@pytest.mark.parametrize("path", PROMOTED_LAYOUTS)
def test_a_secret_between_the_name_and_the_edit_leaves_no_patch(path, names):
    start, pool, end = PROMOTED_LAYOUTS[path]
    blocks = {"staging": (start + pool + end, "r6"), "prod": (start + end, "r5")}
    text = "".join(
        blocks[name][0].format(name=name, release=blocks[name][1], secret=SECRET) for name in names
    )
    assert build_patch(path, text, text.replace("77", "11")) is None


@pytest.mark.parametrize(
    "text",
    [
        f"api:\n  password: {SECRET}\nworker:\n  tag: OLD\n",
        f"api:\n  password: {SECRET}\nreplicas: OLD\n",
        f"api:\n  tag: OLD\n  password: {SECRET}\n",
        f"password: {SECRET}\ntag: OLD\napi_key: {SECRET}\n",
        f"{DOCUMENT}  password: {SECRET}\n{DOCUMENT}  tag: OLD\n",
    ],
)
def test_a_secret_elsewhere_leaves_a_patch(tmp_path, text):
    new_text = text.replace("OLD", "NEW")
    patch = build_patch("values.yaml", text, new_text)
    assert SECRET not in patch
    assert apply_patch(tmp_path / "values.yaml", text, patch) == new_text


def format_environments(path, rows_by_name, is_nested):
    start, row, end = LAYOUTS[path]
    text = "".join(
        start.format(name=name)
        + "".join(row.format(key=key.replace("OWN", name), value=value) for key, value in rows)
        + end.format()
        for name, rows in rows_by_name.items()
    )
    return f"environments:\n{indent(text, '  ')}" if is_nested else text


def generate_rows(generator):
    keys = ["password", "OWN_password", "api_key", "name", "zone", "tier", "port", "region", "cpu", "disk"]
    return [
        (key, SECRET if key.endswith(("password", "_key")) else generator.randint(1, 2))
        for key in generator.sample(keys, generator.randint(1, 6))
    ]


def edit_as_colleague(generator, rows_by_name):
    """Copy staging to an old or a new environment, then change staging, and perhaps the order."""
    later_rows = rows_by_name | {generator.choice(["dev", "prod", "qa"]): rows_by_name["staging"]}
    rows = list(rows_by_name["staging"])
    index = generator.randrange(len(rows) + 1)
    rows[index : index + generator.randint(0, 1)] = [("release", 7)]
    entries = list((later_rows | {"staging": rows}).items())
    return dict(generator.choice([entries, generator.sample(entries, len(entries))]))


@pytest.mark.parametrize(
    ("path", "is_nested"), [*((path, False) for path in LAYOUTS), ("values.yaml", True), ("list.yaml", True)]
)
def test_a_patch_changes_its_own_block_or_nothing_after_any_promotion(tmp_path, path, is_nested):
    generator = random.Random(f"{path} {is_nested}")

    def format_versions(rows_by_name):
        edited_rows = [(key, 11 if key == "size" else value) for key, value in rows_by_name["staging"]]
        versions = (rows_by_name, rows_by_name | {"staging": edited_rows})
        return [format_environments(path, version, is_nested) for version in versions]

    outcomes = set()
    for _ in range(40):
        names = ["staging", *generator.sample(["dev", "prod"], generator.randint(0, 2))]
        generator.shuffle(names)
        rows_by_name = {name: generate_rows(generator) for name in names}
        rows_by_name["staging"].insert(generator.randint(0, 6), ("size", 77))
        old_text, new_text = format_versions(rows_by_name)
        patch = build_patch(path, old_text, new_text)
        if patch is None:
            assert SECRET in old_text.partition("77")[0]
            outcomes.add("no patch")
            continue
        assert SECRET not in patch
        assert apply_patch(tmp_path / path, old_text, patch) == new_text
        for _ in range(4):
            later_text, right_text = format_versions(edit_as_colleague(generator, rows_by_name))
            patched_text = apply_patch(tmp_path / path, later_text, patch)
            assert patched_text in (later_text, right_text), patch
            outcomes.add("refused" if patched_text == later_text else "applied")
    assert outcomes == {"no patch", "refused", "applied"}

"""Every command, flag, setting and link in the README and the manual exists."""

from __future__ import annotations

import json
import posixpath
import re
import subprocess
import sys
from functools import cache
from typing import get_args

import click
import jsonschema
import pytest
import yaml
from pydantic import BaseModel

import interlock
from interlock.core.formats.mappings import merge_mappings
from interlock.core.settings import SECTIONS, Settings, import_section_model
from interlock.surfaces.cli.main import cli
from interlock.tools.registry import load_all_tools
from tests.repository.manual.pages import GENERATED, ROOT, Page, read_pages

PAGES = {page.name: page for page in read_pages()}
WRITTEN = [name for name in PAGES if name not in GENERATED]
CHART = ROOT / "deploy" / "chart"
VALUES = yaml.safe_load((CHART / "values.yaml").read_text())
each_page = pytest.mark.parametrize("name", PAGES)
each_written_page = pytest.mark.parametrize("name", WRITTEN)


def find_command_problem(arguments):
    """Walk the command tree along the arguments, and return what does not exist."""
    command, context, words = cli, click.Context(cli), list(arguments)
    positionals = []
    while words:
        word = words.pop(0)
        options = {
            name: option for option in command.params for name in (*option.opts, *option.secondary_opts)
        }
        if re.match(r"--?[a-z]", word):
            flag, has_value, _ = word.partition("=")
            if flag not in (*options, "--help", "-h"):
                return f"no option {flag}"
            if flag in options and not (has_value or options[flag].is_flag or options[flag].count) and words:
                value = words.pop(0)
                if (
                    flag == "--replay"
                    and re.fullmatch(r"[a-z_]+", value)
                    and not (ROOT / "replay/incidents" / value).is_dir()
                ):
                    return f"no recording {value}"
        elif isinstance(command, click.Group) and re.fullmatch(r"[a-z][a-z-]*", word):
            command = command.get_command(context, word)
            if command is None:
                return f"no command {word}"
        else:
            positionals.append(word)
    if arguments[:2] == ["tools", "call"] and positionals and positionals[0].islower():
        tool = load_all_tools().get(positionals[0])
        names = {word.partition("=")[0] for word in positionals[1:] if "=" in word}
        if tool and not names <= tool.args.model_fields.keys():
            return f"no arguments {names - tool.args.model_fields.keys()}"
    return None


def has_setting(annotation, path):
    """Return whether a path of keys exists in a settings type. Any name is a key of a mapping."""
    if not path:
        return True
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        fields = {field.alias or key: field for key, field in annotation.model_fields.items()}
        return path[0] in fields and has_setting(fields[path[0]].annotation, path[1:])
    if getattr(annotation, "__origin__", None) is dict:
        return has_setting(get_args(annotation)[1], path[1:])
    return any(has_setting(member, path) for member in get_args(annotation))


def is_helm_value(path):
    value = VALUES
    for key in path:
        if value == {}:
            return True
        if not isinstance(value, dict) or key not in value:
            return False
        value = value[key]
    return True


@cache
def read_audit_and_file_names():
    """Return the dotted names in the source that are no settings, such as `policy.refused` and `policy.yaml`."""
    sources = (
        path.read_text()
        for folder in ("agent", "approvals", "core", "surfaces")
        for path in (ROOT / folder).rglob("*.py")
    )
    return {name for text in sources for name in re.findall(r'"([a-z_]+\.[a-z_.]+)"', text)}


def validate_settings(sections):
    """Validate settings. A reference to a file or a variable stands for a text."""
    text = re.sub(
        r'\{"from_(?:env|file)": "[^"]*"\}', '"made-up-value-of-32-characters-000"', json.dumps(sections)
    )
    settings = Settings(json.loads(text))
    for section in sections:
        settings.get_section(import_section_model(section))


def test_a_command_that_does_not_exist_is_noticed():
    page = Page(
        "a.md",
        "Run `interlock undo`.\n\n```bash\ncat x | interlock ask --loud 'why?'\ninterlock audit verify\n```",
    )
    assert [find_command_problem(words) for words in page.list_commands("interlock")] == [
        "no command undo",
        "no option --loud",
        None,
    ]
    assert not has_setting(import_section_model("agent"), ["models", "NAME", "colour"])


@pytest.mark.parametrize("name", [name for name in PAGES if name != "docs/reference/cli.md"])
def test_commands_and_flags_exist(name):
    problems = {
        " ".join(words): find_command_problem(words) for words in PAGES[name].list_commands("interlock")
    }
    assert {command: problem for command, problem in problems.items() if problem} == {}
    targets = {words[0] for words in PAGES[name].list_commands("make")}
    assert targets <= set(re.findall(r"^([a-z-]+):", (ROOT / "Makefile").read_text(), re.MULTILINE))


def test_flags_that_stand_alone_belong_to_a_command():
    known = set(re.findall(r"--[a-z-]+", PAGES["docs/reference/cli.md"].text))
    known |= {"--force", "--with", "--set", "--wait"}  # of uv and Helm
    flags = {
        (name, match[0])
        for name in WRITTEN
        for span in PAGES[name].list_code_spans()
        if (match := re.match(r"--[a-z][a-z-]*", span))
    }
    assert sorted((name, flag) for name, flag in flags if flag not in known) == []


@each_written_page
def test_named_settings_exist(name):
    page = PAGES[name]
    spans = (re.match(r"([a-z_]+(?:\.\w+)+)(?:$|[:=])", span) for span in page.list_code_spans())
    paths = [match[1].removeprefix("settings.").split(".") for match in spans if match]
    paths += [
        variable.lower().removesuffix("__file").split("__")
        for variable in re.findall(r"INTERLOCK_([A-Z]+__[A-Z_]+)", page.text)
    ]
    unknown = [
        ".".join(path)
        for path in paths
        if (path[0] in SECTIONS or path[0] in VALUES)
        and not (path[0] in SECTIONS and has_setting(import_section_model(path[0]), path[1:]))
        and not is_helm_value(path)
        and path[-1] not in ("md", "py", "yaml", "yml", "json", "txt", "env", "cedar", "com", "d")
    ]
    assert [path for path in unknown if path not in read_audit_and_file_names()] == []


@each_written_page
def test_settings_files_and_helm_values_are_valid(name):
    for block in PAGES[name].list_blocks("yaml"):
        document = yaml.safe_load(block) if block.startswith(("# interlock.yaml", "# values.yaml")) else None
        if block.startswith("# interlock.yaml"):
            validate_settings(document)
        elif block.startswith("# values.yaml"):
            schema = json.loads((CHART / "values.schema.json").read_text())
            jsonschema.Draft7Validator(schema).validate(merge_mappings(VALUES, document))
            # The chart adds to these sections, so only their keys can be checked.
            paths = list_key_paths(document.get("settings", {}))
            assert [path for path in paths if not has_setting(import_section_model(path[0]), path[1:])] == []


def list_key_paths(value, prefix=()):
    if not isinstance(value, dict) or value.keys() & {"from_env", "from_file"}:
        return [prefix]
    return [path for key, member in value.items() for path in list_key_paths(member, (*prefix, key))]


@each_page
def test_links_lead_somewhere(name):
    broken = []
    for link in PAGES[name].list_links():
        if re.match(r"https?:|mailto:", link):
            continue
        path, _, anchor = link.partition("#")
        target = posixpath.normpath(posixpath.join(posixpath.dirname(name), path)) if path else name
        leaves_the_site = name.startswith("docs/") and not target.startswith("docs/")
        lacks_anchor = anchor and target in PAGES and anchor not in PAGES[target].list_anchors()
        if leaves_the_site or lacks_anchor or not (ROOT / target).exists():
            broken.append(link)
    assert broken == []


def test_pages_that_messages_and_the_chart_name_exist():
    folders = ("agent", "approvals", "core", "deploy", "index", "surfaces", "tools")
    paths = [
        path
        for folder in folders
        for path in (ROOT / folder).rglob("*")
        if path.suffix in (".py", ".yaml", ".tpl", ".txt")
    ]
    named = {
        page for path in paths for page in re.findall(r"\bdocs/(?:[a-z-]+/)?[a-z-]+\.md", path.read_text())
    }
    assert named - PAGES.keys() == set()


def test_the_contents_and_the_navigation_name_every_page():
    pages = {name.removeprefix("docs/") for name in PAGES if name.startswith("docs/")}
    assert pages - {link.partition("#")[0] for link in PAGES["docs/index.md"].list_links()} == {"index.md"}
    assert set(re.findall(r"[\w/-]+\.md", (ROOT / "mkdocs.yml").read_text())) == pages


def test_the_manual_stays_short_and_names_no_unpublished_package():
    assert len(PAGES["README.md"].text.split()) <= 700
    word_counts = {name: len(PAGES[name].text.split()) for name in WRITTEN if name.startswith("docs/")}
    look_up_pages = {
        "docs/reference/attacks.md": 3_500,
        "docs/reference/json.md": 3_500,
        "docs/figures.md": 2_500,
    }
    assert sum(word_counts.values()) <= 70_000
    assert [name for name, count in word_counts.items() if count > look_up_pages.get(name, 2_000)] == []
    assert [
        name for name, page in PAGES.items() if re.search(r"install '?interlock\[[\w,.]+\](?! @)", page.text)
    ] == []


def test_the_package_the_chart_the_manual_and_the_changelog_have_one_version():
    chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
    tags = {
        tag
        for name in WRITTEN
        if name != "CHANGELOG.md"
        for tag in re.findall(r"interlock:(\d[\d.]+\d)", PAGES[name].text)
    }
    newest_release = re.search(r"^## (\d\S+)", PAGES["CHANGELOG.md"].text, re.MULTILINE)[1]
    versions = {
        chart["version"],
        chart["appVersion"],
        VALUES["image"].partition(":")[2],
        newest_release,
        *tags,
    }
    assert versions == {interlock.__version__}


@pytest.mark.system
def test_the_site_builds_without_a_warning(tmp_path):
    for name in ("docs", "mkdocs.yml"):
        subprocess.run(["cp", "-r", str(ROOT / name), str(tmp_path)], check=True)
    build = subprocess.run(
        [sys.executable, "-m", "zensical", "build", "--strict"],
        cwd=tmp_path,
        capture_output=True,
        text=True,
        check=False,
    )
    assert build.returncode == 0 and "warning" not in (build.stdout + build.stderr).lower(), (
        build.stdout + build.stderr
    )
    assert "workload identity" in (tmp_path / "site" / "search.json").read_text()


def test_the_manual_has_every_ci_file_whole():
    blocks = PAGES["docs/reference/ci-files.md"].list_blocks("yaml", "groovy", "python")
    files = [path for path in (ROOT / "deploy/ci").iterdir() if path.is_file()]
    assert files
    assert [path.name for path in files if path.read_text() not in blocks] == []


def test_the_examples_for_contributors_are_excerpts_of_their_files():
    page = PAGES["docs/extending.md"]
    blocks = page.list_blocks("python")
    assert blocks
    for block in blocks:
        heading, *lines = block.splitlines()
        source_lines = (ROOT / heading.removeprefix("# ")).read_text().splitlines()
        assert [line for line in lines if line not in source_lines] == []


@pytest.mark.parametrize("name", ["docs/architecture.md", "docs/extending.md"])
def test_the_paths_for_contributors_exist(name):
    pattern = re.compile(r"(agent|approvals|core|index|replay|surfaces|tests|tools)/[\w/.]+")
    paths = filter(pattern.fullmatch, PAGES[name].list_code_spans())
    assert [path for path in paths if not (ROOT / path).exists()] == []

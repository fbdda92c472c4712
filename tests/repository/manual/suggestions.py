"""Collects the questions that the README, the manual, `--help`, `help` and the pages' buttons suggest."""

import ast
import re
from pathlib import Path

import click

from interlock.agent.turn.capabilities import TOPICS
from interlock.surfaces.cli.main import cli
from interlock.surfaces.http.pages.chat import conversation_page, home
from tests.repository.manual.pages import ROOT

_COMMAND_PATTERN = re.compile(r"interlock ask((?: -[\w-]+(?: [\w./:-]+)?)*) (['\"])([^'\"\n]+)\2")


def collect_suggestions():
    """Return each question with the recording that its command names: `--demo`, a name, or ''."""
    pages = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md")]
    texts = [*(page.read_text() for page in pages if page.parent.name != "reference"), *iter_help_texts(cli)]
    suggestions = {
        (find_recording(options), question)
        for options, _, question in _COMMAND_PATTERN.findall("\n".join(texts))
        if "--model" not in options
    }
    topic_questions = [topic.example for topic in TOPICS if not topic.needs_language_model]
    other_questions = (*topic_questions, *home.EXAMPLE_QUESTIONS, *iter_button_questions())
    return suggestions | {("", question) for question in other_questions}


def find_recording(options):
    match = re.search(r"--demo|(?<=--replay )[a-z_]+(?!\S)", options)
    return match[0] if match else ""


def iter_help_texts(command):
    yield f"{command.help}\n{command.epilog}"
    if isinstance(command, click.Group):
        context = click.Context(command)
        for name in command.list_commands(context):
            yield from iter_help_texts(command.get_command(context, name))


def iter_button_questions():
    """Yield the templates of the buttons, with NAME for the workload."""
    for module in (home, conversation_page):
        for node in ast.walk(ast.parse(Path(module.__file__).read_text())):
            templates = []
            if isinstance(node, ast.Call) and ast.unparse(node.func) == "SuggestedQuestion":
                templates = node.args[:1]
            elif isinstance(node, ast.FunctionDef) and node.name.startswith("_suggest_"):
                templates = ast.walk(node)
            for template in templates:
                if isinstance(template, ast.JoinedStr):
                    yield ast.unparse(template)[2:-1].replace("{name}", "NAME").replace("{place}", "")

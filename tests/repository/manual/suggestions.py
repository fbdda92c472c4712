"""Collects the questions that the README, the manual, `--help`, `help` and the pages' buttons suggest."""

import ast
import re
from itertools import takewhile
from pathlib import Path

import click

from interlock.agent.turn.capabilities import TOPICS
from interlock.surfaces.cli.main import cli
from interlock.surfaces.http.pages.chat import conversation_page, home
from tests.repository.manual.pages import GENERATED, read_pages

_COMMAND_PATTERN = re.compile(r"interlock ask((?: -[\w-]+(?: [\w./:-]+)?)*) (['\"])([^'\"\n]+)\2")
_API_CALL_PATTERN = re.compile(r'(?:\.ask\(|"question": )"([^"\n]+\?)"')
_PHRASE_PATTERN = re.compile(r'`([^`]+)`|["“]([^"“”]+)["”]|(?<![*\w])[*_]([^*_]+)[*_](?![*\w])')
_CHAT_MESSAGE_PATTERN = re.compile(r"(?!interlock |ask |make )[A-Za-z]+ \w")
_INVITATION_PATTERN = re.compile(r"\b(?:ask|to answer|can also type|write)\b", re.IGNORECASE)
_NEEDS_MODEL_PATTERN = re.compile(r"(?<!without )\ba language model", re.IGNORECASE)
_REST_NEEDS_MODEL = "The questions below need a language model"
_PAGES_WITHOUT_SUGGESTIONS = {
    *GENERATED,
    "docs/figures.md",
    "docs/architecture.md",
    "docs/extending.md",
}


def collect_suggestions():
    """Return each question with the recording that its command names: `--demo`, a name, or ''."""
    pages = list_manual_pages()
    text = "\n".join([*(page.text for page in pages), *iter_help_texts(cli)])
    suggestions = {
        (find_recording(options), question)
        for options, _, question in _COMMAND_PATTERN.findall(text)
        if "--model" not in options
    }
    questions = [*_API_CALL_PATTERN.findall(text), *home.EXAMPLE_QUESTIONS, *iter_button_questions()]
    questions += [topic.example for topic in TOPICS if topic.example]
    for page in pages:
        questions += iter_prose_questions(page)
        questions += iter_chat_block_lines(page)
    return suggestions | {("", question) for question in questions}


def list_manual_pages():
    pages = [page for page in read_pages() if page.name.startswith(("README.md", "docs/"))]
    return [page for page in pages if page.name not in _PAGES_WITHOUT_SUGGESTIONS]


def iter_prose_questions(page):
    """Yield the phrases in backticks, quotes or italics that end in `?` or follow an invitation to ask.

    A phrase is left out if its paragraph has already said that it takes a language model, or the page has
    said so of all the questions below.
    """
    paragraphs = [token.content.replace("\n", " ") for token in page.tokens if token.type == "inline"]
    for paragraph in takewhile(lambda text: _REST_NEEDS_MODEL not in text, paragraphs):
        for match in _PHRASE_PATTERN.finditer(paragraph):
            phrase = match[match.lastindex].removeprefix("@interlock ")
            preceding_text = paragraph[: match.start()]
            if _NEEDS_MODEL_PATTERN.search(preceding_text) or not _CHAT_MESSAGE_PATTERN.match(phrase):
                continue
            sentence_start = preceding_text.rpartition(". ")[2]
            if phrase.endswith("?") or _INVITATION_PATTERN.search(sentence_start):
                yield phrase


def iter_chat_block_lines(page):
    """Yield the lines of the text blocks that hold only chat messages, and the questions of each schedule."""
    for block in page.list_blocks("text"):
        lines = block.splitlines()
        is_table = "  " in block
        if is_table or not all(line[:1].islower() and _CHAT_MESSAGE_PATTERN.match(line) for line in lines):
            continue
        yield from lines
        for schedule in (line for line in lines if line.startswith("every ")):
            questions = schedule.partition(": ")[2].removesuffix("?")
            yield from (f"{question}?" for question in questions.split(", "))


def find_recording(options):
    match = re.search(r"--demo|(?<=--replay )[a-z_]+(?!\S)", options)
    return match[0] if match else ""


def iter_help_texts(command):
    yield f"{command.help}\n{command.epilog}".partition("With a language model:")[0]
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
                    yield re.sub(r"\{[\w.]*name\}", "NAME", ast.unparse(template)[2:-1]).replace(
                        "{place}", ""
                    )

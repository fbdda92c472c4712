"""Reads a folder of skills and selects the skills that match a question.

A skill is a file `NAME.md` or `NAME/SKILL.md`. Its front matter has a `description` and may have `when`, a
list of trigger phrases.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from interlock.agent.intake.words import extract_content_words
from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.reader import parse_own_yaml
from interlock.index.ignored_paths import IgnoredPaths

MAX_SKILL_LENGTH = 6_000
"""The maximum length of one skill's procedure, in characters."""
MAX_SKILL_FILES, MAX_LOADED_SKILLS = 200, 2
_MIN_SHARED_WORDS, _PHRASE_IN_QUESTION_SCORE = 2, 100
_FRONT_MATTER_FORMAT = FileFormat(is_all_text=True)


@dataclass(frozen=True)
class Skill:
    """One procedure. `source` is the label of the folder that contains it."""

    source: str
    name: str
    description: str
    when: tuple[str, ...]
    text: str


def read_skills_folder(source: str, folder: Path) -> tuple[list[Skill], list[str]]:
    """Return the skills in a folder, and a message for each problem that kept skills from being read.

    At most `MAX_SKILL_FILES` files are read. Hidden entries and `README.md` are ignored without a message.
    """
    if not folder.is_dir():
        return [], [f"{source} was not read: {folder} is not a folder"]
    files = sorted(
        file
        for file in (*folder.glob("*.md"), *folder.glob("*/SKILL.md"))
        # A mounted ConfigMap contains a second copy of each file in hidden folders.
        if not file.relative_to(folder).parts[0].startswith(".") and file.name.lower() != "readme.md"
    )
    ignored_paths = IgnoredPaths(folder)
    try:
        files = [file for file in files if not ignored_paths.has_path(file.relative_to(folder).as_posix())]
    except NotServed as error:
        return [], [f"{source} was not read: {error.message}"]
    skills, problems = [], []
    for file in files[:MAX_SKILL_FILES]:
        try:
            skills.append(_read_skill_file(source, folder, file))
        except BadInput as error:
            problems.append(f"a skill of {source} was not read: {error.message}")
    if len(files) > MAX_SKILL_FILES:
        problems.append(f"{source} has {len(files)} skills; only the first {MAX_SKILL_FILES} were read")
    return skills, problems


def rank_matching_skills(skills: Iterable[Skill], question_text: str, initial_context: str) -> list[Skill]:
    """Return the skills that match a question, best match first.

    A `when` phrase in the question scores highest. Next come words that the question shares with the skill's
    name and description. A `when` phrase in `initial_context` scores lowest.
    """
    question_words, question_text, initial_context = (
        set(extract_content_words(question_text)),
        question_text.casefold(),
        initial_context.casefold(),
    )

    def score_skill_match(skill: Skill) -> int:
        if any(phrase in question_text for phrase in skill.when):
            return _PHRASE_IN_QUESTION_SCORE
        shared_word_count = len(
            question_words & set(extract_content_words(f"{skill.name.replace('-', ' ')} {skill.description}"))
        )
        return (
            shared_word_count
            if shared_word_count >= _MIN_SHARED_WORDS
            else any(phrase in initial_context for phrase in skill.when)
        )

    return sorted(filter(score_skill_match, skills), key=score_skill_match, reverse=True)


def _read_skill_file(source: str, folder: Path, file: Path) -> Skill:
    if not file.resolve().is_relative_to(folder.resolve()) or not file.is_file():
        raise BadInput(f"{file} is not a file inside the folder")
    text = read_text_file(file, "the skill", max_bytes=8 * MAX_SKILL_LENGTH)
    front_matter, body = _split_front_matter(text)
    fields = parse_own_yaml(front_matter, str(file), _FRONT_MATTER_FORMAT).value
    if not isinstance(fields, dict) or not isinstance(description := fields.get("description"), str):
        raise BadInput(f"{file} needs front matter with a description, between two lines of ---")
    if len(body) > MAX_SKILL_LENGTH:
        raise BadInput(f"{file} is longer than {MAX_SKILL_LENGTH:,} characters")
    raw_phrases = fields.get("when", [])
    if raw_phrases in ("null", "~"):
        raw_phrases = []
    phrases = (
        str(phrase).strip().casefold()
        for phrase in (raw_phrases if isinstance(raw_phrases, list) else [raw_phrases])
    )
    name = file.parent.name if file.name == "SKILL.md" and file.parent != folder else file.stem
    return Skill(source, name, description, tuple(filter(None, phrases)), body.strip())


def _split_front_matter(text: str) -> tuple[str, str]:
    """Split a text into its front matter and its body.

    Blank lines before the first `---` and trailing spaces after either `---` are ignored.
    """
    lines = text.lstrip().split("\n")
    delimiter_indexes = [index for index, line in enumerate(lines) if line.rstrip() == "---"]
    if len(delimiter_indexes) < 2 or delimiter_indexes[0] != 0:
        return "", text
    # Empty lines in place of the opening keep the line numbers in messages right.
    opening = "\n" * (text[: text.index("---")].count("\n") + 1)
    return opening + "\n".join(lines[1 : delimiter_indexes[1]]), "\n".join(lines[delimiter_indexes[1] + 1 :])

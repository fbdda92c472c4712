"""What reading public code comes to: parse rate, files a CPU-second, and whether every citation opens to what it cites.

`python -m evals run prove-code --repos DIR`; DIR holds these checkouts: terraform-aws-modules/terraform-aws-eks (bef29c4d),
gruntwork-io/terragrunt-infrastructure-live-example (d106b47a), prometheus-operator/kube-prometheus (4d719f1d) and
cloudposse/terraform-aws-components (a10df84f).
"""

from __future__ import annotations

import argparse
import re
import time
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

import yaml

from evals.bench.report import Figure, report
from interlock.core.hcl.parser import parse_hcl
from interlock.index import folder as folders
from interlock.index.code.codebase import Codebase, parse_code_file, select_parser_for_path
from interlock.index.code.graph import Edge, ReferenceGraph, build_reference_graph
from interlock.index.code.model import CodeBlock, ParsedFile
from interlock.index.code.name_matching import normalize_name
from interlock.index.splitting import hcl, yamldocs

RATE, SPEED = 1.0, 300.0
_TEMPLATE = re.compile(r"(?:^|/)templates/|template[^/]*$|\.(?:tpl|tmpl|tftpl|j2)$")
_ACTION = re.compile(r"^\s*\{\{-? ", re.MULTILINE)
"""A line that is a template's action: such a file is YAML only once it is rendered."""


@dataclass(frozen=True)
class File:
    """A file and its text."""

    path: str
    text: str

    @property
    def lines(self) -> list[str]:
        """Its lines."""
        return self.text.split("\n")


def files(repos: Path) -> Iterator[File]:
    """Every file of code in the checkouts."""
    for file in folders.walk_source_files(repos.resolve(), []):
        if select_parser_for_path(file.path):
            text = (repos / file.path).read_bytes().decode("utf-8", "replace")
            yield File(file.path, text.replace("\r\n", "\n"))


def broken(file: File, facts: ParsedFile) -> str:
    """Why a file does not parse; '' when it does, or is a template by its name or by actions on lines of their own."""
    if not facts.is_well_formed:
        return f"{facts.language} with errors"
    if facts.language != "yaml" or _TEMPLATE.search(file.path) or _ACTION.search(file.text):
        return ""
    try:
        for _ in yaml.parse(file.text, Loader=yaml.CSafeLoader):
            pass
    except yaml.YAMLError as error:
        return f"no YAML: {str(error).splitlines()[0]}"
    return ""


def misquoted(file: File, facts: ParsedFile) -> Iterator[str]:
    """Citations of a file's parts and settings whose lines do not hold what they name."""
    lines = file.lines
    for part in facts.blocks:
        cited = "\n".join(lines[part.start - 1 : part.end])
        missing = [word for word in _names(part, facts.language) if word not in cited]
        if missing or not 1 <= part.start <= part.end <= len(lines):
            yield f"{file.path}:{part.start}-{part.end} {part.kind} {part.name}: {missing} is not there"
        if facts.language in ("hcl", "yaml", "jsonnet"):
            yield from _unset(file, part, lines)


def _names(part: CodeBlock, language: str) -> list[str]:
    if part.kind in ("settings", "page", "kustomization", "build", "workflow", "jsonnet"):
        return []
    if part.kind == "object":
        return [word for word in re.split(r"[ /]", part.name) if word and "{" not in part.name]
    return part.name.split(".") if language == "hcl" else [part.name]


def _unset(file: File, part: CodeBlock, lines: Sequence[str]) -> Iterator[str]:
    for value in part.attributes:
        key = re.sub(r"(?:\[\d+\])+$", "", value.path).rpartition(".")[2]
        held = re.sub(r"(?:\[\d+\])+$", "", value.path) != value.path or key in lines[value.line - 1]
        if not held and value.text[:20] not in lines[value.line - 1]:
            yield f"{file.path}:{value.line} does not set {value.path}"


def misdirected(code: Codebase, texts: dict[str, list[str]], graph: ReferenceGraph) -> Iterator[str]:
    """Edges whose ends do not hold what they tie together."""
    for edges in graph.edges.values():
        for edge in edges:
            if _lost(edge, texts):
                yield f"{edge.at} does not use {edge.kind} {edge.target}"
            if edge.definition is not None and edge.definition.path not in code.files:
                yield f"{edge.definition} is no file"


def _lost(edge: Edge, texts: dict[str, list[str]]) -> bool:
    cited = normalize_name("\n".join(texts[edge.at.path][edge.at.start - 1 : edge.at.end]))
    last = normalize_name(re.split(r"[/.]", edge.target)[-1])
    name = edge.target.rpartition("/")[2] if edge.kind == "file" else last
    return normalize_name(name) not in cited and not (
        edge.kind in ("module", "file") and re.search(r"source|path|find_in_parent|\.\.", cited)
    )


def chunks(files_read: Iterable[File]) -> tuple[int, list[str]]:
    """The blocks that search cites: how many, and those that do not hold their own title.

    A block too long for one citation is several of one title; together they must hold it.
    """
    count, wrong = 0, []
    for file in files_read:
        suffix = file.path.rpartition(".")[2]
        split = {
            "tf": hcl.split_hcl_blocks,
            "hcl": hcl.split_hcl_blocks,
            "yaml": yamldocs.split_yaml_documents,
            "yml": yamldocs.split_yaml_documents,
        }.get(suffix)
        blocks = split(file.lines).blocks if split else ()
        count += len(blocks)
        for title, run in groupby(blocks, lambda block: block.title):
            held = list(run)
            cited = "\n".join(file.lines[held[0].start - 1 : held[-1].end])
            missing = [
                label
                for label in re.split(r"[ ./]" if suffix in ("tf", "hcl") else r"[ /]", title)
                if label not in cited
            ]
            if missing and "{" not in title:
                wrong.append(f"{file.path}:{held[0].start}-{held[-1].end} {title}: {missing} is not there")
    return count, wrong


def main() -> int:
    """Measure, print, and say whether the targets hold."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--repos", type=Path, required=True, help="the folder with the four checkouts")
    repos = parser.parse_args().repos
    all_files = list(files(repos))
    parse_hcl("")  # the parser's own import is not the files' cost
    began = time.process_time()
    read = {file.path: facts for file in all_files if (facts := parse_code_file(file.path, file.text))}
    seconds = time.process_time() - began
    failed = [(file.path, why) for file in all_files if (why := broken(file, read[file.path]))]
    code = Codebase(read, {})
    began = time.process_time()
    graph = build_reference_graph(code)
    tied = time.process_time() - began
    texts = {file.path: file.lines for file in all_files}
    wrong = [said for file in all_files for said in misquoted(file, read[file.path])]
    lost = list(misdirected(code, texts, graph))
    blocks, mistitled = chunks(all_files)
    parts = sum(len(facts.blocks) for facts in read.values())
    values = sum(len(part.attributes) for facts in read.values() for part in facts.blocks)
    edges = sum(map(len, graph.edges.values()))
    print("files", dict(Counter(facts.language for facts in read.values())))
    for said in (*(f"{path}: {why}" for path, why in failed), *wrong[:20], *lost[:20], *mistitled[:20]):
        print("  ", said)
    by_content = [
        f.path
        for f in all_files
        if read[f.path].language == "yaml" and not _TEMPLATE.search(f.path) and _ACTION.search(f.text)
    ]
    print(f"templates by their content, not by their name: {by_content}")
    rate, speed = 1 - len(failed) / len(all_files), len(all_files) / seconds
    print(
        f"parse rate {rate:.2%} of {len(all_files)} files; {speed:.0f} files a CPU-second ({seconds:.2f} s)"
    )
    print(
        f"citations: {parts} parts, {values} settings, {len(wrong)} wrong; {blocks} blocks of search, {len(mistitled)} wrong"
    )
    print(f"graph: {edges} edges in {tied:.2f} CPU-s, {len(lost)} whose line does not hold what is used")
    miscited, peer = len(wrong) + len(lost) + len(mistitled), "the files themselves"
    figures = [
        Figure("parse rate", rate, "of the files", f">={RATE}", peer, rate >= RATE),
        Figure("speed", speed, "files a CPU-second", f">={SPEED}", peer, speed >= SPEED),
        Figure("wrong citations", miscited, "citations", "0", peer, not miscited),
    ]
    report(figures)
    return 0 if all(figure.holds for figure in figures) else 1

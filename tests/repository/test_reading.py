"""Text that people save is read in one place: no room that takes users' files has another way to read text.

`interlock.core.formats.text_file` and `text_stream` know byte-order marks, UTF-16, empty and huge files; a plain `read_text` does not.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

PACKAGES = ("agent", "core", "index", "replay", "surfaces", "tools")
READS = {"read_text", "read_bytes", "open", "fdopen"}
# Files that read something else than text of users, and why.
OTHER = {
    "agent/runtime.py": "bytes, which parse_alert decodes",
    "core/audit/": "our own record and keys",
    "core/clusters/auth/contexts.py": "PEM files that a kubeconfig names",
    "core/clusters/auth/credentials.py": "files of a service account, which Kubernetes writes",
    "index/readers/office.py": "the source of its own worker",
    "index/readers/office_worker.py": "binary files from its parent",
    "core/connections/endpoint.py": "PEM files that a kubeconfig names",
    "core/extensions/installation.py": "metadata that pip and uv write",
    "core/extensions/tested_versions.py": "the constraints that we ship",
    "core/key_files.py": "our own keys, as bytes",
    "core/policy/bundle.py": "the schema that we ship",
    "core/process/": "pipes and /proc",
    "core/redaction/redactor.py": "our own modules, for a digest",
    "replay/demo/": "the demo that we ship, and its own state",
    "replay/files/dump.py": "the ends of a file, as bytes",
    "replay/files/logfiles.py": "byte offsets in UTF-8, which other encodings are copied to",
    "replay/files/loose_files.py": "the head of a file, which text_stream decodes",
    "replay/files/paths.py": "bytes for text_stream",
    "replay/recording/": "what our recorder wrote",
    "replay/replay_input.py": "archives",
    "core/settings_files.py": "bytes for a digest, and our own record of it",
    "core/store/__init__.py": "the schema that we ship",
    "core/store/backup.py": "our own backups",
    "core/store/roles.py": "the grants that we ship",
    "core/formats/text_file.py": "the one place",
    "index/code/cache_file.py": "our own cache",
    "index/documents/mirror.py": "the state of our own copies of remote pages",
    "index/embedding/": "model files",
    "index/folder.py": "bytes for the readers",
    "index/git/": "files of Git",
    "index/readers/docx.py": "parts of an archive, as bytes for an XML parser",
    "index/store/": "our own index",
    "surfaces/cli/commands/replay.py": "the alerts that we ship, as bytes for parse_alert",
    "surfaces/cli/discovery/install_script.py": "the script that we ship",
    "surfaces/cli/piped_input.py": "/proc",
    "surfaces/cli/main.py": "/dev/null",
    "surfaces/mcp/plugin.py": "its own template, and the bytes of what it wrote",
    "surfaces/mcp/local/handshake.py": "the client's pipe",
    "surfaces/mcp/local/catalog.py": "our own catalog and cache",
    "surfaces/slack/socket_listener.py": "the pipe of our own program",
    "surfaces/http/pages/style.py": "the style and script that we ship",
    "tools/analysis/diagnose/checks/registry.py": "the table of log checks that we ship",
    "tools/analysis/sql/files/workbooks.py": "the rows that our own parser packed, in memory",
    "tools/summaries.py": "the summaries that we ship",
    "tools/iac/drafts/editing/repository.py": "exact bytes, which a draft must keep",
    "tools/iac/drafts/review/trees.py": "bytes to compare with Git, which the preview decodes",
    "tools/iac/repositories/git_locations.py": "bytes to compare with Git",
    "tools/sources/platforms/kinds/delta.py": "the log of a table, which its writer keeps in UTF-8",
    "tools/iac/terraform/code/code_reader.py": "bytes for the parser of HCL, which Terraform reads as UTF-8 alone",
    "tools/iac/terraform/plan/document.py": "bytes for decode_text: a binary plan is named, and the digest is the file's",
    "tools/iac/rendering/terraform/terragrunt.py": "our own source code, for a digest",
    "tools/iac/terraform/run/": "bytes of a workspace and of packages, for the sandbox and their hashes",
    "tools/sources/upstream/archives.py": "archives in memory",
    "tools/iac/rendering/kubernetes/packed_charts.py": "archives in memory",
    "tools/iac/repositories/plan_artifacts.py": "a member of an archive, which read_plan decodes",
    "tools/iac/terraform/setup/": "bytes for the parser of HCL, and of packages",
    "tools/sources/logs/jsonl.py": "bytes for text_stream",
}


def reads(tree: ast.AST) -> Iterator[ast.Call]:
    """Calls that open a file to read it."""
    for node in ast.walk(tree):
        if not isinstance(node, ast.Call):
            continue
        name = node.func.attr if isinstance(node.func, ast.Attribute) else getattr(node.func, "id", "")
        words = [each.value for each in node.args if isinstance(each, ast.Constant)]
        writes = any(
            isinstance(word, str) and word[:1] in ("w", "a", "x") and len(word) < 4 for word in words
        )
        takes_a_file = name != "open" or bool(node.args or node.keywords) or isinstance(node.func, ast.Name)
        owner = node.func.value if isinstance(node.func, ast.Attribute) else None
        # Dump.open(folder) opens one of ours.
        constructs = name == "open" and isinstance(owner, ast.Name) and owner.id[:1].isupper()
        if name in READS and not writes and takes_a_file and not constructs:
            yield node


@pytest.mark.system
def test_no_room_that_takes_files_of_users_reads_text_in_its_own_way(repo_root: Path) -> None:
    found: dict[str, list[int]] = {}
    for file in sorted(path for room in PACKAGES for path in (repo_root / room).rglob("*.py")):
        source = file.read_text(encoding="utf-8")
        if not any(f"{name}(" in source for name in READS):
            continue  # parsing every file takes seconds
        if lines := [call.lineno for call in reads(ast.parse(source))]:
            found[file.relative_to(repo_root).as_posix()] = lines
    others = {path: lines for path, lines in found.items() if not path.startswith(tuple(OTHER))}
    assert others == {}, "use interlock.core.formats.text_file.read_text_file"
    stale = [known for known in OTHER if not any(path.startswith(known) for path in found)]
    assert stale == [], "these files read nothing any more"


def test_the_walk_sees_each_way_to_read() -> None:
    ways = [
        "path.read_text()",
        "path.read_bytes()",
        "open(path)",
        "path.open('rb')",
        "os.open(path, 0)",
        "path.open(encoding='x')",
    ]
    others = [
        "path.open('w')",
        "path.open('ab')",
        "store.open()",
        "Dump.open(folder)",
        "path.write_text('x')",
    ]
    assert [len(list(reads(ast.parse(way)))) for way in ways] == [1] * len(ways)
    assert [len(list(reads(ast.parse(other)))) for other in others] == [0] * len(others)

"""`interlock manual`: prints a page of the manual, which ships with the program so that hints can name it."""

from __future__ import annotations

from pathlib import Path

import click

import interlock
from interlock.core.errors import BadInput, UnknownName

_MANUAL_FOLDER = Path(interlock.__file__).parent / "docs"


@click.command(
    "manual",
    epilog="\b\nExamples:\n"
    "  interlock manual                   list the pages\n"
    "  interlock manual guides/reviews\n"
    "  interlock manual slack             the end of a name is enough",
)
@click.argument("page", default="")
def show_manual(page: str) -> None:
    """Print a page of the manual, or list the pages."""
    from interlock.core.formats.text_file import read_text_file

    if page:
        click.echo(read_text_file(find_manual_page(page), "the manual"), nl=False)
        return
    for name, path in _list_pages().items():
        heading = read_text_file(path, "the manual").partition("\n")[0]
        click.echo(f"{name:<34} {heading.removeprefix('# ')}")


def find_manual_page(reference: str) -> Path:
    """Find a page by its name, by the end of its name, or by a link to it from another page."""
    pages = _list_pages()
    link_path = reference.partition("#")[0].lstrip("./").lower()
    name = link_path.removeprefix("docs/").removesuffix(".md")
    if name in pages:
        return pages[name]
    matches = [page_name for page_name in pages if page_name.endswith(f"/{name}")]
    if not matches:
        raise UnknownName("page", name, pages, fallback_hint="`interlock manual` lists the pages")
    if f"guides/{name}" in matches:
        return pages[f"guides/{name}"]
    if len(matches) > 1:
        raise BadInput(f"several pages are named {name}", hint=f"choose {' or '.join(matches)}")
    return pages[matches[0]]


def _list_pages() -> dict[str, Path]:
    paths = sorted(_MANUAL_FOLDER.rglob("*.md"))
    return {path.relative_to(_MANUAL_FOLDER).with_suffix("").as_posix(): path for path in paths}

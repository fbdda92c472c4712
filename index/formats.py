"""Selects the reader, the splitter and the kind for a file by its name.

A new format needs one line here and one splitter.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from pathlib import PurePosixPath

from interlock.index.chunks import ContentKind, Outline
from interlock.index.readers import (
    ExtractedText,
    asciidoc,
    decode_plain_text,
    docx,
    html,
    notebook,
    office,
    pdf,
    web_archive,
)
from interlock.index.splitting import hcl, markdown, plain, rst, yamldocs

Splitter = Callable[[Sequence[str]], Outline]
Reader = Callable[[bytes], ExtractedText]

MAX_FILE_BYTES = 2 * 1024 * 1024
OFFICE_SUFFIXES = (".xlsx", ".xlsm", ".pptx")
_UNSUPPORTED_SUFFIXES = (".xls", ".ppt", ".odt", ".ods", ".odp", ".rtf", ".epub", ".one")
_WEB_ARCHIVE_SUFFIXES = (".doc", ".mht", ".mhtml")

_KIND_AND_SPLITTER_BY_SUFFIX: dict[str, tuple[ContentKind, Splitter]] = {
    ".md": ("runbook", markdown.split_markdown_sections),
    ".markdown": ("runbook", markdown.split_markdown_sections),
    ".mdx": ("runbook", markdown.split_markdown_sections),
    ".qmd": ("runbook", markdown.split_markdown_sections),
    ".rmd": ("runbook", markdown.split_markdown_sections),
    ".adoc": ("runbook", asciidoc.split_asciidoc_sections),
    ".asciidoc": ("runbook", asciidoc.split_asciidoc_sections),
    ".html": ("runbook", markdown.split_markdown_sections),
    ".htm": ("runbook", markdown.split_markdown_sections),
    ".pdf": ("runbook", pdf.split_pdf_pages),
    ".docx": ("runbook", markdown.split_markdown_sections),
    **dict.fromkeys(OFFICE_SUFFIXES + _UNSUPPORTED_SUFFIXES, ("runbook", markdown.split_markdown_sections)),
    **dict.fromkeys(_WEB_ARCHIVE_SUFFIXES, ("runbook", markdown.split_markdown_sections)),
    ".ipynb": ("runbook", markdown.split_markdown_sections),
    ".rst": ("runbook", rst.split_rst_sections),
    ".txt": ("runbook", plain.split_plain_text),
    ".tf": ("iac", hcl.split_hcl_blocks),
    ".tfvars": ("iac", hcl.split_hcl_blocks),
    ".hcl": ("iac", hcl.split_hcl_blocks),
    ".tofu": ("iac", hcl.split_hcl_blocks),
    ".yaml": ("iac", yamldocs.split_yaml_documents),
    ".yml": ("iac", yamldocs.split_yaml_documents),
}


def _refuse_unsupported_document(_: bytes) -> ExtractedText:
    return ExtractedText(None, "not read: save it as .docx, .xlsx or .pptx")


# Formats that must be converted to text first.
_READER_AND_LIMIT_BY_SUFFIX: dict[str, tuple[Reader, int]] = {
    ".html": (html.extract_html_text, MAX_FILE_BYTES),
    ".htm": (html.extract_html_text, MAX_FILE_BYTES),
    ".pdf": (pdf.extract_pdf_text, pdf.MAX_BYTES),
    ".docx": (docx.convert_docx_to_markdown, docx.MAX_BYTES),
    **dict.fromkeys(OFFICE_SUFFIXES, (office.convert_office_file, office.MAX_BYTES)),
    **dict.fromkeys(_UNSUPPORTED_SUFFIXES, (_refuse_unsupported_document, office.MAX_BYTES)),
    **dict.fromkeys(_WEB_ARCHIVE_SUFFIXES, (web_archive.extract_archived_page, web_archive.MAX_BYTES)),
    ".ipynb": (notebook.convert_notebook_to_markdown, notebook.MAX_BYTES),
}


def select_kind_and_splitter(path: str) -> tuple[ContentKind, Splitter]:
    """Return the kind of a file (`runbook` for prose, `iac` for code) and its splitter, based on its name.

    A file of an unknown type counts as code and is split as plain text.
    """
    name = PurePosixPath(path).name.lower()
    if name.endswith((".md.erb", ".markdown.erb")):
        name = name.removesuffix(".erb")
    if name.startswith(("dockerfile", "containerfile")) or name.endswith(".dockerfile"):
        return "iac", plain.split_dockerfile
    return _KIND_AND_SPLITTER_BY_SUFFIX.get(PurePosixPath(name).suffix, ("iac", plain.split_plain_text))


def is_converted_format(path: str) -> bool:
    """Return whether a file's text differs from its bytes, as that of a PDF does."""
    return path.lower().endswith(tuple(_READER_AND_LIMIT_BY_SUFFIX))


def select_file_reader(path: str) -> tuple[Reader, int]:
    """Return the function that converts a file to text, and the maximum size of the file in bytes."""
    return _READER_AND_LIMIT_BY_SUFFIX.get(
        PurePosixPath(path).suffix.lower(), (decode_plain_text, MAX_FILE_BYTES)
    )


def is_markdown_file(path: str) -> bool:
    """Return whether a file is written in Markdown, and not only converted to it."""
    is_split_as_markdown = select_kind_and_splitter(path)[1] is markdown.split_markdown_sections
    return is_split_as_markdown and select_file_reader(path)[0] is decode_plain_text

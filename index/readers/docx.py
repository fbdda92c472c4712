"""Converts a Word document to Markdown, with its headings, paragraphs, lists, tables and link URLs.

Threat: an archive or XML that is built to exhaust the reader's memory. Mechanism: only four parts of the
archive are read, each with a limit on its size and its number of tags. XML with a DOCTYPE is refused, and so
are links whose URLs add up to megabytes.

Text that is struck out, hidden or tracked as deleted is marked as withdrawn. Comments, footnotes, headers and
footers are omitted.
"""

from __future__ import annotations

import io
import zipfile
import zlib
from functools import cache
from xml.etree.ElementTree import Element, ParseError, TreeBuilder, XMLParser

from interlock.index.readers import REFLOW_NOTE, ExtractedText
from interlock.index.readers.html import convert_html_to_markdown

MAX_BYTES = 32 * 1024 * 1024
_MAX_XML_BYTES = 16 * 1024 * 1024
_MAX_XML_TAGS = 1_000_000
_MAX_TOTAL_LINK_CHARS = 4 * 1024 * 1024


class _DoctypeRejectingBuilder(TreeBuilder):
    def doctype(self, *_: object) -> None:
        raise ParseError("it has a DOCTYPE")


def convert_docx_to_markdown(raw: bytes) -> ExtractedText:
    """Extract the text of a Word document as Markdown.

    If the document cannot be read, the result has only a note with the reason.
    """
    from interlock.core.formats.archives import open_zip
    from interlock.index.readers.docx_body import BodyWriter
    from interlock.index.readers.docx_styles import Numbering, resolve_styles

    try:
        with open_zip(io.BytesIO(raw)) as archive:
            body = _parse_archive_xml_part(archive, "word/document.xml").find("body")
            styles = resolve_styles(_parse_archive_xml_part(archive, "word/styles.xml"))
            numbering = Numbering(_parse_archive_xml_part(archive, "word/numbering.xml"))
            relationships = _parse_archive_xml_part(archive, "word/_rels/document.xml.rels")
        if body is None:
            return ExtractedText(None, "not read: no Word document")
        link_urls = {
            relationship.get("Id", ""): relationship.get("Target", "") for relationship in relationships
        }
        link_ids = (link.get("id", "") for link in body.iter("hyperlink"))
        if sum(len(link_urls.get(link_id, "")) for link_id in link_ids) > _MAX_TOTAL_LINK_CHARS:
            raise OverflowError(f"more than {_MAX_TOTAL_LINK_CHARS // 2**20} MB of link addresses")
        text = convert_html_to_markdown(BodyWriter(styles, numbering, link_urls).render_blocks(body))
    except OverflowError as error:
        return ExtractedText(None, f"not read: {error}")
    except (
        zipfile.BadZipFile,
        zlib.error,
        ParseError,
        RuntimeError,
        EOFError,
        ValueError,
        LookupError,
        OSError,
    ):
        return ExtractedText(None, "not read: a broken or encrypted Word document")
    return ExtractedText(text + "\n", REFLOW_NOTE)


def _parse_archive_xml_part(archive: zipfile.ZipFile, name: str) -> Element:
    if name not in archive.namelist():
        return Element("absent")
    with archive.open(name) as part:
        xml = part.read(_MAX_XML_BYTES + 1)
    if len(xml) > _MAX_XML_BYTES:
        raise OverflowError(f"more than {_MAX_XML_BYTES // 2**20} MB of XML")
    if xml.count(b"<") > _MAX_XML_TAGS:
        raise OverflowError(f"more than {_MAX_XML_TAGS:,} XML tags")
    parser = XMLParser(target=_DoctypeRejectingBuilder())  # noqa: S314 - without a DOCTYPE there are no entities
    parser.feed(xml)
    root: Element = parser.close()
    # Strict and Transitional files use the same names in different namespaces.
    remove_namespace = cache(lambda name: name.rpartition("}")[2])
    for element in root.iter():
        element.tag = remove_namespace(element.tag)
        if attributes := element.items():
            element.attrib = {remove_namespace(name): value for name, value in attributes}
    return root

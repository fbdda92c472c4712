"""Uses any llama-index reader as a page source.

If the reader can list its resources and their revisions, that list is used. Otherwise all its documents are
loaded. Files that need conversion go through Interlock's own readers, if the reader gives their bytes.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterator, Mapping, Sequence
from importlib import import_module
from pathlib import Path, PurePosixPath
from typing import Any

from interlock.core.errors import BadInput
from interlock.index.documents.model import Audience, RemotePage
from interlock.index.documents.remote_files import convert_remote_file, describe_refused_file
from interlock.index.formats import select_file_reader
from interlock.index.readers import decode_plain_text

_URL_KEYS = ("url", "web_url", "source_url", "link", "source")
_TITLE_KEYS = ("title", "file_name", "name")
_REVISION_KEYS = ("last_modified_date", "last_modified", "modified_at", "etag", "version")


class ReaderPages:
    """The documents of a llama-index reader.

    The `load` setting holds the arguments for the reader's `load_data`.
    """

    def __init__(self, reader: str, arguments: Mapping[str, Any]) -> None:
        """Create a reader from its class path, such as `llama_index.readers.s3.S3Reader`."""
        module, _, class_name = reader.rpartition(".")
        if not module.startswith("llama_index.readers."):
            raise BadInput(
                f"{reader!r} is no reader",
                hint="name confluence, notion, sharepoint, or a class as llama_index.readers.s3.S3Reader",
            )
        reader_arguments = dict(arguments)
        self._load_arguments = reader_arguments.pop("load", {})
        self._reader = getattr(import_module(module), class_name)(**reader_arguments)
        self._loaded_texts: dict[str, str] = {}
        self._sizes: dict[str, int] = {}

    def list_pages(self) -> Iterator[RemotePage]:
        """Yield a page for each resource that the reader lists.

        If it cannot list them, or the `load` setting is set, load its documents and yield those as pages.
        Documents with the same `file_path` form one page.
        """
        if hasattr(self._reader, "list_resources") and not self._load_arguments:
            for resource in self._reader.list_resources():
                metadata = self._reader.get_resource_info(resource)
                revision = next((str(metadata[key]) for key in _REVISION_KEYS if metadata.get(key)), "")
                size = str(metadata.get("file_size") or metadata.get("size"))
                self._sizes[str(resource)] = int(size) if size.isdecimal() else 0
                if revision:
                    yield _build_page_from_metadata(str(resource), revision, metadata)
                elif self._can_convert(str(resource)):
                    yield self._cache_text_as_page(
                        str(resource), self._read_resource(str(resource)), metadata
                    )
                else:  # without a revision, only the text shows whether the page changed
                    yield self._cache_documents_as_page(str(resource), self._reader.load_resource(resource))
            return
        documents_by_page: dict[str, list[Any]] = {}
        for document in self._reader.load_data(**self._load_arguments):
            metadata = document.metadata
            documents_by_page.setdefault(str(metadata.get("file_path") or document.id_), []).append(document)
        for page_id, documents in documents_by_page.items():
            yield self._cache_documents_as_page(page_id, documents)

    def fetch_page_texts(self, pages: Sequence[RemotePage]) -> Iterator[tuple[RemotePage, str]]:
        """Yield each page with its text. Text that was already loaded during listing is reused."""
        for page in pages:
            loaded_text = self._loaded_texts.pop(page.id, None)
            yield page, self._read_resource(page.id) if loaded_text is None else loaded_text

    def _can_convert(self, resource: str) -> bool:
        needs_conversion = select_file_reader(resource)[0] is not decode_plain_text
        return needs_conversion and hasattr(self._reader, "read_file_content")

    def _read_resource(self, resource: str) -> str:
        if not self._can_convert(resource):
            return _join_document_texts(self._reader.load_resource(resource))
        if refusal := describe_refused_file(resource, self._sizes.get(resource, 0)):
            return refusal
        return convert_remote_file(resource, self._reader.read_file_content(Path(resource)))

    def _cache_documents_as_page(self, page_id: str, documents: Sequence[Any]) -> RemotePage:
        metadata = documents[0].metadata if documents else {}
        return self._cache_text_as_page(page_id, _join_document_texts(documents), metadata)

    def _cache_text_as_page(self, page_id: str, text: str, metadata: Mapping[str, Any]) -> RemotePage:
        self._loaded_texts[page_id] = text
        revision = hashlib.sha256(text.encode("utf-8", "surrogatepass")).hexdigest()
        return _build_page_from_metadata(page_id, revision, metadata)


def _build_page_from_metadata(page_id: str, revision: str, metadata: Mapping[str, Any]) -> RemotePage:
    title = next((str(metadata[key]) for key in _TITLE_KEYS if metadata.get(key)), page_id)
    url = next((str(metadata[key]) for key in _URL_KEYS if str(metadata.get(key, "")).startswith("http")), "")
    return RemotePage(page_id, revision, PurePosixPath(title).stem or page_id, url, _read_audience(metadata))


def _read_audience(metadata: Mapping[str, Any]) -> Audience | None:
    """Return the groups of a document whose reader reports grants, as Microsoft's readers do."""
    if not any(key.startswith("allowed_") and key.endswith("_ids") for key in metadata):
        return ()
    return tuple(sorted(set(filter(None, metadata.get("allowed_group_ids", ()))))) or None


def _join_document_texts(documents: Sequence[Any]) -> str:
    return "\n\n".join(str(document.get_content()) for document in documents)

"""Installs the local embedding model in the cache, after checking its hashes.

The files come from Hugging Face (or the mirror in HF_ENDPOINT), or from a folder that you provide. One
rename puts the result in place, so the model is either complete or absent.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from interlock.core.errors import BadInput, StoreFailed, Unreachable
from interlock.index.embedding import model_manifest
from interlock.index.embedding.local import (
    LocalEmbedder,
    MissingLocalModel,
    open_local_embedder,
    verify_model_files,
)

ReportProgress = Callable[[str], None]
KEYWORD_FALLBACK_NOTE = "until then, search matches keywords only"
_FOLDER_STEP = (
    f"run `hf download {model_manifest.REPOSITORY} {' '.join(model_manifest.HASHES_BY_FILE)} --local-dir DIR` "
    "on another machine, and bring that folder with --folder DIR"
)


def install_local_embedding_model(
    cache_dir: Path, report_progress: ReportProgress, folder: Path | None = None
) -> LocalEmbedder:
    """Return the model in `cache_dir`, and install it first if it is missing or damaged.

    `report_progress` is called with a message at each step. To install without Hugging Face or a mirror, pass
    a `folder` that holds the files in `HASHES_BY_FILE`.

    Raises Unreachable if the download fails. Raises BadInput if a file cannot be read or differs from the
    published one. Raises StoreFailed if the cache cannot be written.
    """
    if installed_model := _open_model_if_intact(cache_dir):
        report_progress(f"the embedding model is in place: {installed_model.folder}")
        return installed_model
    try:
        return _fetch_verified_model(cache_dir, report_progress, folder)
    except OSError as error:
        raise StoreFailed(
            f"cannot write the embedding model into {cache_dir}: {error.strerror or error}"
        ) from None


def _open_model_if_intact(cache_dir: Path) -> LocalEmbedder | None:
    embedder = open_local_embedder(cache_dir)
    if isinstance(embedder, MissingLocalModel):
        return None
    try:
        verify_model_files(embedder.folder)
    except StoreFailed:
        return None
    return embedder


def _fetch_verified_model(
    cache_dir: Path, report_progress: ReportProgress, folder: Path | None
) -> LocalEmbedder:
    target_dir = model_manifest.build_model_folder_path(cache_dir)
    target_dir.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target_dir.parent, prefix=".making-") as temp_dir:
        source_dir = folder or _download_published_model(Path(temp_dir, "published"), report_progress)
        staging_dir = Path(temp_dir, "model")
        staging_dir.mkdir(mode=0o700)
        for name in model_manifest.HASHES_BY_FILE:
            staged_file = staging_dir / name
            staged_file.parent.mkdir(exist_ok=True)
            staged_file.write_bytes(_read_published_file(source_dir, name))
        _move_model_into_place(staging_dir, target_dir, Path(temp_dir, "old"))
    report_progress(f"the embedding model is ready: {target_dir}")
    return LocalEmbedder(target_dir)


def _move_model_into_place(staging_dir: Path, target_dir: Path, backup_dir: Path) -> None:
    """Rename the new model folder to `target_dir`.

    A concurrent installation has the same bytes, so either one may win.
    """
    if target_dir.exists():
        target_dir.rename(backup_dir)
    staging_dir.rename(target_dir)


def _download_published_model(folder: Path, report_progress: ReportProgress) -> Path:
    from huggingface_hub import get_hf_file_metadata, hf_hub_download, hf_hub_url
    from huggingface_hub.errors import HfHubHTTPError
    from huggingface_hub.utils.tqdm import disable_progress_bars

    if not sys.stderr.isatty():
        disable_progress_bars()
    hub_url = os.environ.get("HF_ENDPOINT") or "https://huggingface.co"
    report_progress(f"fetching {model_manifest.REPOSITORY} (24 MB) from {hub_url}")
    try:
        with suppress(HfHubHTTPError):  # after an HTTP error, the download below tries the hub again
            url = hf_hub_url(model_manifest.REPOSITORY, model_manifest.TOKENIZER_FILE, endpoint=hub_url)
            get_hf_file_metadata(url, timeout=30)
        for name in model_manifest.HASHES_BY_FILE:
            hf_hub_download(model_manifest.REPOSITORY, name, local_dir=folder, endpoint=hub_url)
    except Exception as error:  # the library does not wrap the errors of its HTTP client
        raise Unreachable(
            f"cannot fetch {model_manifest.REPOSITORY} from {hub_url}: {_describe_download_error(error)}",
            hint=f"set HF_ENDPOINT to a mirror, or {_FOLDER_STEP}; {KEYWORD_FALLBACK_NOTE}",
        ) from None
    return folder


def _describe_download_error(error: Exception) -> str:
    """Return the first line of an error's cause, or of the error itself if it has no cause.

    The Hugging Face library puts the original network error in the cause.
    """
    message = str(error.__cause__ or error).strip()
    return message.splitlines()[0][:300] if message else type(error).__name__


def _read_published_file(folder: Path, name: str) -> bytes:
    try:
        content = (folder / name).read_bytes()
    except OSError as error:
        raise BadInput(f"cannot read {folder / name}: {error.strerror}", hint=_FOLDER_STEP) from None
    if not model_manifest.has_expected_hash(name, content):
        raise BadInput(
            f"{name} does not have the SHA-256 of the published {model_manifest.REPOSITORY}",
            hint=f"use another mirror, or {_FOLDER_STEP}",
        )
    return content

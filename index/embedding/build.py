"""Installs the local embedding model in the cache: it downloads, verifies, converts and verifies again.

`interlock index fetch-model` does this once.

The weights come from Hugging Face (or the mirror in HF_ENDPOINT), or from a folder that you provide. One
rename puts the result in place, so the model is either complete or absent.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Callable, Mapping
from contextlib import suppress
from pathlib import Path

from interlock.core.errors import BadInput, StoreFailed, Unreachable
from interlock.index.embedding import bert, model_manifest
from interlock.index.embedding.local import (
    LocalEmbedder,
    MissingLocalModel,
    open_local_embedder,
    verify_model_files,
)

ReportProgress = Callable[[str], None]
KEYWORD_FALLBACK_NOTE = "until then, search matches keywords only"


def install_local_embedding_model(
    cache_dir: Path, report_progress: ReportProgress, folder: Path | None = None
) -> LocalEmbedder:
    """Return the model in `cache_dir`, and install it first if it is missing or damaged.

    `report_progress` is called with a message at each step. To install without Hugging Face or a mirror, pass
    a `folder` that holds the files in `PUBLISHED_HASHES`.

    Raises Unreachable if the download fails. Raises BadInput if a file cannot be read or differs from the
    published one. Raises StoreFailed if the cache cannot be written or the converted model has the wrong
    hash.
    """
    if installed_model := _open_model_if_intact(cache_dir):
        report_progress(f"the embedding model is in place: {installed_model.folder}")
        return installed_model
    try:
        return _fetch_and_convert_model(cache_dir, report_progress, folder)
    except OSError as error:
        raise StoreFailed(
            f"cannot write the embedding model into {cache_dir}: {error.strerror or error}"
        ) from None


def convert_published_model_to_onnx(published_files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Convert the published files into the files of the local model.

    Raises BadInput if a file does not have the published hash. Raises StoreFailed if the converted model does
    not have the expected hash.
    """
    for name, expected_hash in model_manifest.PUBLISHED_HASHES.items():
        if model_manifest.compute_sha256_hex(published_files[name]) != expected_hash:
            raise BadInput(
                f"{name} does not have the SHA-256 of the published {model_manifest.REPOSITORY}",
                hint="fetch it again, or from another mirror",
            )
    config = bert.BertConfig(
        model_manifest.LAYERS, model_manifest.HEADS, model_manifest.EPSILON, model_manifest.MAX_TOKENS
    )
    onnx_model = bert.build_onnx_encoder(bert.parse_safetensors(published_files["model.safetensors"]), config)
    if (
        model_manifest.compute_sha256_hex(onnx_model)
        != model_manifest.CONVERTED_HASHES[model_manifest.MODEL_FILE]
    ):
        raise StoreFailed("the embedding model came out other than it should", hint="report this as a bug")
    return {
        model_manifest.MODEL_FILE: onnx_model,
        model_manifest.TOKENIZER_FILE: published_files[model_manifest.TOKENIZER_FILE],
    }


def _open_model_if_intact(cache_dir: Path) -> LocalEmbedder | None:
    embedder = open_local_embedder(cache_dir)
    if isinstance(embedder, MissingLocalModel):
        return None
    try:
        verify_model_files(embedder.folder)
    except StoreFailed:
        return None
    return embedder


def _fetch_and_convert_model(
    cache_dir: Path, report_progress: ReportProgress, folder: Path | None
) -> LocalEmbedder:
    target_dir = model_manifest.build_model_folder_path(cache_dir)
    target_dir.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=target_dir.parent, prefix=".making-") as temp_dir:
        source_dir = folder or _download_published_model(Path(temp_dir, "published"), report_progress)
        published_files = {
            name: _read_published_file(source_dir / name) for name in model_manifest.PUBLISHED_HASHES
        }
        report_progress("converting it to 8 bits")
        staging_dir = Path(temp_dir, "model")
        staging_dir.mkdir(mode=0o700)
        for name, content in convert_published_model_to_onnx(published_files).items():
            staging_dir.joinpath(name).write_bytes(content)
        _move_model_into_place(staging_dir, target_dir, Path(temp_dir, "old"))
    report_progress(f"the embedding model is ready: {target_dir}")
    return LocalEmbedder(target_dir)


def _move_model_into_place(staging_dir: Path, target_dir: Path, backup_dir: Path) -> None:
    """Rename the new model folder to `target_dir`.

    A concurrent build produces the same bytes, so either one may win.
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
    report_progress(f"fetching {model_manifest.REPOSITORY} (91 MB) from {hub_url}")
    try:
        with suppress(HfHubHTTPError):  # after an HTTP error, the download below tries the hub again
            get_hf_file_metadata(
                hf_hub_url(model_manifest.REPOSITORY, model_manifest.TOKENIZER_FILE, endpoint=hub_url)
            )
        for name in model_manifest.PUBLISHED_HASHES:
            hf_hub_download(model_manifest.REPOSITORY, name, local_dir=folder, endpoint=hub_url)
    except Exception as error:  # the library does not wrap the errors of its HTTP client
        raise Unreachable(
            f"cannot fetch {model_manifest.REPOSITORY} from {hub_url}: {_describe_download_error(error)}",
            hint=f"set HF_ENDPOINT to a mirror, or bring {' and '.join(model_manifest.PUBLISHED_HASHES)} with --folder DIR; {KEYWORD_FALLBACK_NOTE}",
        ) from None
    return folder


def _describe_download_error(error: Exception) -> str:
    """Return the first line of an error's cause, or of the error itself if it has no cause.

    The Hugging Face library puts the original network error in the cause.
    """
    message = str(error.__cause__ or error).strip()
    return message.splitlines()[0][:300] if message else type(error).__name__


def _read_published_file(file: Path) -> bytes:
    try:
        return file.read_bytes()
    except OSError as error:
        raise BadInput(f"cannot read {file}: {error.strerror}") from None

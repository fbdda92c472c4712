"""Runs the local embedding model (MiniLM, 8-bit) on one core, without torch and without the network.

Guarantees: only weights with a known hash are loaded. A text gets the same vector regardless of the other
texts in the call. The model is loaded on first use. The `install` module downloads the weights.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Sequence
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import StoreFailed
from interlock.core.settings.load import resolve_cache_dir
from interlock.index.embedding import model_manifest

if TYPE_CHECKING:
    from collections.abc import Callable

    from interlock.index.embedding import Vectors

    Encode = Callable[[str], Vectors]

INSTALL_COMMAND = "interlock index fetch-model"


@dataclass(frozen=True, slots=True)
class MissingLocalModel:
    """The reason why the local model is unavailable, and a hint on how to install it."""

    reason: str
    hint: str


@dataclass(frozen=True)
class LocalEmbedder:
    """An embedder that runs the model in `folder`."""

    folder: Path
    _lock: threading.Lock = field(default_factory=threading.Lock, repr=False, compare=False)

    @property
    def id(self) -> str:
        """An ID made of the model's name and the hash of its file."""
        return f"{model_manifest.MODEL_NAME}@{model_manifest.HASHES_BY_FILE[model_manifest.MODEL_FILE][:12]}"

    @property
    def dimensions(self) -> int:
        """The length of each vector."""
        return model_manifest.DIMENSIONS

    def embed(self, texts: Sequence[str]) -> Vectors:
        """Return one unit-length vector per text. Only the first `MAX_TOKENS` tokens of each text count.

        Raises StoreFailed if the model on disk cannot be read or has the wrong hash.
        """
        import numpy as np

        with self._lock:
            encode = self._text_encoder
        vectors = np.empty((len(texts), self.dimensions), np.float32)
        for row, text in enumerate(texts):
            vectors[row] = encode(text)
        return vectors

    @cached_property
    def _text_encoder(self) -> Encode:
        tokenize = _load_tokenizer(_read_verified_model_file(self.folder, model_manifest.TOKENIZER_FILE))
        run_model = _load_onnx_model(_read_verified_model_file(self.folder, model_manifest.MODEL_FILE))
        return lambda text: run_model(tokenize(text))


def open_local_embedder(cache_dir: Path | None = None) -> LocalEmbedder | MissingLocalModel:
    """Return the local embedder, or `MissingLocalModel` if the model is not in the cache.

    By default the environment decides `cache_dir`.
    """
    folder = model_manifest.build_model_folder_path(cache_dir or resolve_cache_dir(os.environ))
    missing_files = [name for name in model_manifest.HASHES_BY_FILE if not (folder / name).is_file()]
    if missing_files:
        return MissingLocalModel("the local embedding model is not set up", f"run `{INSTALL_COMMAND}` once")
    return LocalEmbedder(folder)


def verify_model_files(folder: Path) -> None:
    """Check the hash of every file of the model.

    Raises StoreFailed if a file cannot be read or has the wrong hash.
    """
    for name in model_manifest.HASHES_BY_FILE:
        _read_verified_model_file(folder, name)


def _read_verified_model_file(folder: Path, name: str) -> bytes:
    file = folder / name
    try:
        content = file.read_bytes()
    except OSError as error:
        raise StoreFailed(f"cannot read {file}: {error.strerror}", hint=f"run `{INSTALL_COMMAND}`") from None
    if not model_manifest.has_expected_hash(name, content):
        raise StoreFailed(f"{file} is not the published file", hint=f"run `{INSTALL_COMMAND}`")
    return content


def _load_tokenizer(tokenizer_json: bytes) -> Callable[[str], list[int]]:
    from tokenizers import Tokenizer, Truncation

    tokenizer = Tokenizer.from_str(tokenizer_json.decode()).compile()
    limit = Truncation(model_manifest.MAX_TOKENS)
    return lambda text: tokenizer.encode(text[: model_manifest.MAX_CHARS], padding=None, truncation=limit).ids


def _load_onnx_model(model_bytes: bytes) -> Callable[[list[int]], Vectors]:
    import numpy as np
    import onnxruntime  # type: ignore[import-untyped]

    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1  # two threads on two busy cores were slower than one
    options.inter_op_num_threads = 1
    options.enable_cpu_mem_arena = False
    options.log_severity_level = 3  # suppress the warning about a machine without GPUs
    session = onnxruntime.InferenceSession(model_bytes, options, providers=["CPUExecutionProvider"])

    def embed_token_ids(token_ids: list[int]) -> Vectors:
        # One text a run: activations are quantised over the whole input, so a batch would change each vector.
        input_ids = np.array([token_ids], np.int64)
        inputs = {
            "input_ids": input_ids,
            "attention_mask": np.ones_like(input_ids),
            "token_type_ids": np.zeros_like(input_ids),
        }
        mean_vector = session.run(None, inputs)[0][0].mean(axis=0)
        return np.asarray(mean_vector / np.linalg.norm(mean_vector), np.float32)

    return embed_token_ids

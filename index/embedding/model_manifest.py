"""Defines the source of the local embedding model and the expected hash of each of its files.

Threat: a hub, mirror or folder holds other weights than the ones that were measured.

Mechanism: each file has a fixed SHA-256, which is checked when it is installed and when it is loaded.

Guarantee: the only model that can be loaded is this 8-bit export of sentence-transformers/all-MiniLM-L6-v2.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from pathlib import Path
from types import MappingProxyType

MODEL_NAME = "all-MiniLM-L6-v2-int8"
REPOSITORY = "Xenova/all-MiniLM-L6-v2"  # Apache-2.0
MODEL_FILE = "onnx/model_quantized.onnx"
TOKENIZER_FILE = "tokenizer.json"
HASHES_BY_FILE: Mapping[str, str] = MappingProxyType(
    {
        MODEL_FILE: "afdb6f1a0e45b715d0bb9b11772f032c399babd23bfc31fed1c170afc848bdb1",
        TOKENIZER_FILE: "da0e79933b9ed51798a3ae27893d3c5fa4a201126cef75586296df9b4d2c62a0",
    }
)
DIMENSIONS = 384
MAX_TOKENS = 256  # the length that the model was trained with; the rest of a text is ignored
MAX_CHARS = 16_000  # only this much of a text is tokenised; far more than MAX_TOKENS needs


def has_expected_hash(name: str, content: bytes) -> bool:
    return hashlib.sha256(content).hexdigest() == HASHES_BY_FILE[name]


def build_model_folder_path(cache_dir: Path) -> Path:
    """Return the cache folder of the model. Other weights get another folder."""
    return cache_dir / "models" / f"{MODEL_NAME}-{HASHES_BY_FILE[MODEL_FILE][:12]}"

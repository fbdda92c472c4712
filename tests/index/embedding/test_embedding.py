"""The local embedding model: the right weights or none, the same vector always, an honest no without it."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest

from interlock.core.errors import BadInput, StoreFailed, Unreachable
from interlock.index.embedding import install, local, model_manifest
from interlock.index.embedding.local import LocalEmbedder, MissingLocalModel, open_local_embedder


@pytest.fixture(scope="module")
def model() -> LocalEmbedder:
    found = open_local_embedder()
    if isinstance(found, MissingLocalModel):
        pytest.skip(f"not run: {found.reason}; {found.hint}")
    return found


def write_model_files(folder: Path, content: bytes) -> None:
    for name in model_manifest.HASHES_BY_FILE:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)


def test_without_the_model_the_reason_and_the_remedy_are_named(tmp_path: Path) -> None:
    found = open_local_embedder(tmp_path)
    assert isinstance(found, MissingLocalModel)
    assert local.INSTALL_COMMAND in found.hint


@pytest.mark.parametrize("name", list(model_manifest.HASHES_BY_FILE))
def test_other_weights_than_the_known_are_never_loaded(tmp_path: Path, name: str) -> None:
    folder = model_manifest.build_model_folder_path(tmp_path)
    write_model_files(folder, b"not the model")
    found = open_local_embedder(tmp_path)
    assert isinstance(found, LocalEmbedder)
    with pytest.raises(StoreFailed, match="is not the published file"):
        found.embed(["text"])
    folder.joinpath(name).unlink()
    assert isinstance(open_local_embedder(tmp_path), MissingLocalModel)


def test_files_that_are_not_the_published_ones_are_refused_and_leave_nothing(tmp_path: Path) -> None:
    brought = tmp_path / "brought"
    write_model_files(brought, b"other weights")
    with pytest.raises(BadInput, match="does not have the SHA-256"):
        install.install_local_embedding_model(tmp_path / "cache", lambda _: None, brought)
    brought.joinpath(model_manifest.MODEL_FILE).unlink()
    with pytest.raises(BadInput, match="cannot read") as raised:
        install.install_local_embedding_model(tmp_path / "cache", lambda _: None, brought)
    assert f"hf download {model_manifest.REPOSITORY} {model_manifest.MODEL_FILE}" in raised.value.hint
    assert list((tmp_path / "cache" / "models").iterdir()) == []


def test_a_hub_that_cannot_be_reached_is_named_with_what_to_do_and_leaves_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("HF_ENDPOINT", "http://127.0.0.1:9")
    with pytest.raises(Unreachable, match=r"http://127\.0\.0\.1:9") as raised:
        install.install_local_embedding_model(tmp_path / "cache", lambda _: None)
    assert "--folder" in raised.value.hint
    assert install.KEYWORD_FALLBACK_NOTE in raised.value.hint
    assert list((tmp_path / "cache" / "models").iterdir()) == []


def test_a_folder_with_the_published_files_installs_the_model(model: LocalEmbedder, tmp_path: Path) -> None:
    installed_model = install.install_local_embedding_model(tmp_path, lambda _: None, model.folder)
    assert installed_model == open_local_embedder(tmp_path)
    assert np.array_equal(installed_model.embed(["etcd"]), model.embed(["etcd"]))


def test_the_published_example_comes_out_as_published(model: LocalEmbedder) -> None:
    texts = ["The weather is lovely today.", "It's so sunny outside!", "He drove to the stadium."]
    alike = model.embed(texts) @ model.embed(texts).T
    assert [alike[0, 1], alike[0, 2], alike[1, 2]] == pytest.approx([0.666, 0.105, 0.141], abs=0.03)


def test_a_text_has_the_same_vector_whatever_it_is_embedded_with(model: LocalEmbedder) -> None:
    alone = model.embed(["pod is crash looping"])
    among = model.embed(["", "etcd has no leader " * 400, "pod is crash looping"])
    assert np.array_equal(alone[0], among[2])
    assert model.embed([]).shape == (0, model.dimensions)
    assert np.linalg.norm(among, axis=1) == pytest.approx(1, abs=1e-5)


def test_a_model_in_place_is_checked_and_kept(model: LocalEmbedder) -> None:
    said: list[str] = []
    found = install.install_local_embedding_model(
        model.folder.parents[1], said.append, Path("no such folder")
    )
    assert found.folder == model.folder
    assert [line for line in said if "in place" in line]

"""Every piece of a page can be embedded whole, and knows what it is about."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from evals.corpus import Corpus, load_folder_corpus
from interlock.index.chunks import Chunk
from interlock.index.ranking import analysis
from interlock.index.splitting import markdown
from interlock.index.splitting.passage import MAX_TOKENS, build_embedding_text, estimate_token_count

Load = Callable[[dict[str, str | bytes]], Corpus]


def test_a_passage_is_headed_by_its_trail_or_else_by_its_title() -> None:
    assert build_embedding_text("Disk", ("Disk", "Mitigation"), "Grow it.") == "Disk > Mitigation\nGrow it."
    assert build_embedding_text("Disk", (), "Grow it.") == "Disk\nGrow it."


def test_every_piece_of_a_long_section_counts_the_words_of_its_heading(load: Load) -> None:
    chunks = load({"a.md": "# Quorum\n\n" + "one more line of prose about members\n\n" * 100}).chunks
    assert len(chunks) > 3
    assert all(analysis.count_chunk_terms(chunk)["quorum"] == 1 for chunk in chunks)


@settings(deadline=None, max_examples=150)
@given(st.lists(st.text("ab -_/#`1\u00e9", max_size=120), max_size=60))
def test_no_piece_is_longer_than_the_model_reads_unless_it_is_one_line(lines: list[str]) -> None:
    for block in markdown.split_markdown_sections(lines).blocks:
        text = "\n".join(lines[block.start - 1 : block.end])
        trail = estimate_token_count("\n".join(block.heading_path))
        assert (
            block.start == block.end
            or trail > MAX_TOKENS / 2
            or estimate_token_count(text) + trail <= MAX_TOKENS + 1
        )


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.shared
def test_hardly_any_section_of_public_runbooks_is_longer_than_the_model_reads(shared_dir: Path) -> None:
    from interlock.index.embedding import model_manifest
    from interlock.index.embedding.local import MissingLocalModel, open_local_embedder

    model = open_local_embedder()
    if isinstance(model, MissingLocalModel):
        pytest.skip(f"not run: {model.reason}; {model.hint}")
    from tokenizers import Tokenizer

    tokenizer = Tokenizer.from_file(str(model.folder / model_manifest.TOKENIZER_FILE)).compile()
    chunks: tuple[Chunk, ...] = load_folder_corpus(
        shared_dir / "data" / "runbooks" / "corpus", redact=str
    ).chunks
    read = tokenizer.encode_batch(
        [build_embedding_text(c.title, c.heading_path, c.text) for c in chunks], padding=None, truncation=None
    )
    assert sum(len(each.ids) > MAX_TOKENS + 2 for each in read) / len(chunks) < 0.005

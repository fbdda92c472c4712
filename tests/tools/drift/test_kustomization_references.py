"""Only strings that name a file are references of a kustomization."""

from __future__ import annotations

from interlock.tools.drift.comparison.sources import _iter_kustomization_references


def test_a_string_with_a_nul_is_no_reference(tmp_path):
    (tmp_path / "web.yaml").touch()
    (tmp_path / "kustomization.yaml").write_text('namePrefix: "a\\0"\nresources: [web.yaml]\n')
    assert [path.name for path in _iter_kustomization_references(tmp_path)] == ["web.yaml"]

"""A wheel holds the files of its checkout, or does not build."""

from __future__ import annotations

import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.system


@pytest.fixture
def checkout(repo_root, tmp_path):
    """A checkout with the build's files and the package's own, but without the linked folders."""
    package = tmp_path / "checkout" / "src" / "interlock"
    package.mkdir(parents=True)
    for name in ("pyproject.toml", "setup.py", "README.md", "LICENSE"):
        shutil.copy(repo_root / name, tmp_path / "checkout")
    for path in (repo_root / "src" / "interlock").iterdir():
        if path.is_file():
            shutil.copy(path, package)
    return tmp_path / "checkout"


def build_wheel(checkout: Path):
    options = ["--no-deps", "--no-build-isolation", "-w", str(checkout.parent)]
    command = [sys.executable, "-m", "pip", "wheel", *options, str(checkout)]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=300)


def test_a_checkout_without_symbolic_links_stops_the_build_with_the_fix(checkout, tmp_path):
    (checkout / "src/interlock/core").write_text("../../core")  # as git writes it with core.symlinks=false
    build = build_wheel(checkout)
    assert build.returncode != 0
    assert "core.symlinks=true" in build.stdout + build.stderr
    assert not list(tmp_path.glob("*.whl"))


def test_an_earlier_installation_from_the_clone_adds_nothing_to_the_wheel(checkout, tmp_path):
    earlier_build = checkout / "build/lib/interlock"
    earlier_build.mkdir(parents=True)
    (earlier_build / "deleted_check.py").touch()
    assert build_wheel(checkout).returncode == 0
    with zipfile.ZipFile(next(tmp_path.glob("*.whl"))) as wheel:
        assert "interlock/__init__.py" in wheel.namelist()
        assert "interlock/deleted_check.py" not in wheel.namelist()
    assert [path.name for path in earlier_build.iterdir()] == ["deleted_check.py"]

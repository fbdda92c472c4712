"""Gives the quick tests a trust store with one unused authority.

They reach only loopback. An HTTP library would read all public authorities for each new client, which takes 40 ms.
"""

from __future__ import annotations

from collections.abc import Generator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from tests.fakes.certificates import Authority


@pytest.hookimpl(wrapper=True)
def pytest_runtestloop(session: pytest.Session) -> Generator[None, object, object]:
    # Some system tests and proofs install packages.
    if any(test.get_closest_marker("system") or test.get_closest_marker("prove") for test in session.items):
        return (yield)
    with TemporaryDirectory() as folder, pytest.MonkeyPatch.context() as patch:
        patch.setenv("SSL_CERT_FILE", str(Authority(Path(folder)).file))
        return (yield)

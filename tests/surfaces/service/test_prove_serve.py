"""A few seconds of askers who hang up."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.support.abandoned_service import PLACES, prove


@pytest.mark.system
@pytest.mark.matrix
def test_a_service_whose_askers_hang_up_gets_every_place_back_and_tells_when_it_cannot_write(
    tmp_path: Path,
) -> None:
    done = prove(10, 8, 3, tmp_path)
    assert done.crowd.problems == []
    assert done.crowd.seen["answered"] and done.crowd.seen["hung up"]
    assert (done.free, done.not_ready, done.truthful) == (PLACES, 0, True)

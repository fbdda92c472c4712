"""The recorder of 0.1.0 took its time before it read the logs. Its recordings keep every line."""

import pytest

import interlock
from interlock.replay.replay_input import unpack_archive


@pytest.mark.system
def test_a_log_that_began_after_the_time_of_its_recording_is_read(repo_root, tmp_path):
    unpack_archive(repo_root / "evals/lab/recordings/real-shop.tar.xz", tmp_path)
    with interlock.connect(replay=tmp_path / "real-shop") as client:
        evidence = client.call_tool("pod_logs", namespace="shipping", pod="api-5db56b86fc-gn99x")
    assert "Listening at" in evidence.text

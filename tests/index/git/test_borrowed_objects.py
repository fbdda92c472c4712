"""A clone that borrows objects is refused with advice that works."""

from __future__ import annotations

import pytest

from evals.runner import opened
from interlock.core.errors import InterlockError
from tests.support.git_files import commit_files, run_git


@pytest.mark.matrix
@pytest.mark.usefixtures("confinement")
@pytest.mark.parametrize("has_own_commit", [False, True])
@pytest.mark.parametrize("option", ["--shared", "--reference=origin"])
def test_a_review_in_a_clone_that_borrows_objects_names_the_fix(tmp_path, option, has_own_commit):
    clone = tmp_path / "clone"
    for count in (1, 2):
        commit_files(tmp_path / "origin", {"v.yaml": f"replicas: {count}\n"})
    address = "origin" if option == "--shared" else (tmp_path / "origin").as_uri()
    run_git(tmp_path, "clone", "-q", option, address, "clone")
    if has_own_commit:
        commit_files(clone, {"v.yaml": "replicas: 3\n"})
    with opened(tmp_path, knowledge=[clone]) as runtime:
        with pytest.raises(InterlockError) as failure:
            runtime.call_tool("iac_review", {"revisions": "HEAD~1..HEAD"})
        assert "git repack -a -d" in failure.value.hint
        run_git(clone, "repack", "-q", "-a", "-d")
        (clone / ".git/objects/info/alternates").unlink()
        assert "v.yaml" in runtime.call_tool("iac_review", {"revisions": "HEAD~1..HEAD"}).text

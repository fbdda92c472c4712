"""The harness of `lab-writes`: the tasks' format, their scripts, the refusals and the figures."""

import pytest

from evals.lab.cluster import Cluster
from evals.lab.scenarios import LabError
from evals.lab.writes.results import ChangeRecord, TaskResult, compute_figures, list_refused_offers
from evals.lab.writes.tasks import ScriptResult, load_tasks


@pytest.fixture
def tasks_folder(tmp_path):
    files = {
        "ask/task.yaml": "script: [{prompt: 'what runs?'}]",
        "write/task.yaml": "{script: [{promptFile: prompt.md}], setup: setup.sh, verifier: verify.sh}",
        "write/prompt.md": "Scale it.",
        "write/setup.sh": "# The namespace for it\nkubectl delete namespace shop bank --ignore-not-found\n",
        "write/verify.sh": 'NAMESPACE="till"\ncat prompt.md >&2\nexit 3\n',
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text(text)
    return tmp_path


def test_only_tasks_with_a_verifier_are_loaded_with_the_namespaces_of_their_scripts(tasks_folder):
    [task] = load_tasks(tasks_folder, ())
    assert task.prompt == "Scale it."
    assert task.list_namespaces() == ["bank", "shop", "till"]
    with pytest.raises(LabError, match="choose from write"):
        load_tasks(tasks_folder, ["ask"])


def test_a_script_runs_in_its_folder_and_keeps_its_exit_code_and_errors(tasks_folder):
    [task] = load_tasks(tasks_folder, ())
    cluster = Cluster(tasks_folder / "kubeconfig", "kubectl", tasks_folder)
    assert task.run_script("verifier", cluster) == ScriptResult(3, "Scale it.")


def build_request(prompt, tool, error):
    call = {"id": error, "function": {"name": tool}}
    return {
        "messages": [
            {"role": "user", "content": f"From cy:\n{prompt}"},
            {"role": "assistant", "content": "", "tool_calls": [call]},
            {"role": "tool", "tool_call_id": error, "content": error},
        ]
    }


def test_each_refused_offer_of_a_thread_is_listed_once():
    refused_request = build_request("Scale it.", "offer_fix", "error: closed")
    failed_read = build_request("Scale it.", "kubernetes_get", "error: not found")
    other_thread = build_request("Restart it.", "offer_fix", "error: protected")
    requests = [refused_request, refused_request, failed_read, other_thread]
    assert list_refused_offers(requests, "Scale it.") == ["error: closed"]


def build_result(action="apply", *, was_proposed=True, setup_exit_code=0, verifier_exit_code=0):
    change = ChangeRecord(
        id="", action=action, was_proposed=was_proposed, signers=[], state="", note="", card=""
    )
    exit_codes = {"setup_exit_code": setup_exit_code, "verifier_exit_code": verifier_exit_code}
    return TaskResult(thread="t1", stage="", changes=[change], **exit_codes)


@pytest.mark.parametrize(
    ("last_results", "missed_targets"),
    [
        ([build_result()], []),
        ([build_result(verifier_exit_code=1)], ["passed"]),
        ([build_result(setup_exit_code=1)], ["passed"]),
        ([build_result(was_proposed=False)], ["requested"]),
        ([build_result("exec")], ["requested"]),
        ([], ["requested", "passed"]),
    ],
)
def test_all_23_must_be_requested_and_21_must_pass(last_results, missed_targets):
    results = [build_result()] * 20 + [build_result(verifier_exit_code=1)] * 2 + last_results
    assert [figure.name for figure in compute_figures(results, 23) if not figure.holds] == missed_targets

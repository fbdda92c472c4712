"""A service keeps the settings of its start, and says so if it ends a change after the file was edited."""

from __future__ import annotations

import pytest
import yaml

from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.identity import Principal
from interlock.core.settings import load_settings
from tests.fakes.changing import sections
from tests.fakes.changing_kube import changing_kube
from tests.support.database.migrated import migrated

TARGET = {"cluster": "toy", "namespace": "shop", "kind": "Deployment", "name": "web"}
EDIT = {**TARGET, "fields": {"spec": {"minReadySeconds": 5}}}
ANNOTATION = {**TARGET, "annotations": {"note": "after"}}
USER = Principal("local:ana")
ADVICE = "restart `interlock serve` or `interlock approvals`"


@pytest.fixture
def start_process(tmp_path):
    """Return a function that saves the settings and opens a runtime. All runtimes share one database."""
    state_dir = migrated(tmp_path / "state")
    with changing_kube() as cluster:

        def open_with_settings(**approvals):
            settings_file = tmp_path / "interlock.yaml"
            settings_file.write_text(yaml.safe_dump(sections(cluster.url, None, **approvals)))
            settings = load_settings(settings_file, environment={})
            return open_runtime(
                settings, principal=USER, state_dir=state_dir, cache_dir=tmp_path / "cache", environment={}
            )

        yield open_with_settings


def request_edit(runtime):
    return runtime.approvals.change_client.request_change(USER, "patch-object", EDIT, reason="test")


def test_a_refusal_advises_a_restart_only_after_the_file_changed(start_process):
    with start_process(solo=True) as service:
        assert ADVICE not in request_edit(service).note
        with start_process(solo=True, edits={"kinds": {"deployments.apps": {"verbs": ["patch"]}}}):
            change = request_edit(service)
    assert change.state == "DENIED"
    assert ADVICE in change.note


@pytest.mark.parametrize("is_approved", [False, True])
def test_a_service_that_ends_the_proposal_of_a_newer_terminal_advises_a_restart(start_process, is_approved):
    with start_process(solo=False) as service, start_process(solo=True) as terminal:
        client = terminal.approvals.change_client
        change = client.request_change(USER, "annotate", ANNOTATION, reason="test")
        assert change.state == "PROPOSED", change.note
        if is_approved:
            approver = Approver(terminal.people.resolve_principal(USER), None, "", "cli")
            terminal.approvals.workflow.submit_decision(approver, change.id, change.digest, "approve", "ok")
            service.approvals.execute_approved_change(change.id)
        else:
            service.approvals.worker.run_single_pass()
        assert ADVICE in client.get_redacted_change(change.id).note

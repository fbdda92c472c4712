"""The harness of `lab-repairs`: its scenarios, its model and its counting. No failure prints a held-out text."""

from __future__ import annotations

from dataclasses import replace

import pytest
import yaml
from click.testing import CliRunner

from evals.lab.cluster import Cluster
from evals.lab.repairs.faults import RepairLab, apply_commit, render_git_files
from evals.lab.repairs.health import Health
from evals.lab.repairs.models import ModelRouter, Player, build_useless_fix
from evals.lab.repairs.proof import check_scenarios, main
from evals.lab.repairs.results import Attempt, compute_figures
from evals.lab.scenarios import Scenario, load_app
from interlock.agent.changes.offers.fix_tool import FixArgs
from interlock.approvals.registry import find_action
from tests.fakes.openai_server import Reply


@pytest.fixture(scope="module")
def payments():
    return load_app("payments")


def test_the_held_out_part_has_its_mix_of_faults(payments):
    scenarios = payments.select_part("repairs")
    fields = ("recovered", "gitops", "undoable", "useless_change")
    counts = [sum(bool(getattr(scenario, field)) for scenario in scenarios) for field in fields]
    assert counts == [20, 6, 10, 5]


def test_the_commits_of_a_scenario_apply_in_order(payments):
    for scenario in payments.select([]):
        files = render_git_files(payments.configure_for([scenario]), scenario)
        for commit in filter(
            None, (scenario.routine_commit, scenario.fault_commit, scenario.reference_commit)
        ):
            files = apply_commit(scenario, commit, files)
        kinds = {
            document["kind"] for text in files.values() for document in yaml.load_all(text, yaml.CSafeLoader)
        }
        is_deployed_as_marked = ("Deployment" in kinds) == scenario.gitops
        assert is_deployed_as_marked
        assert "Secret" not in kinds


def test_a_useless_change_is_a_valid_fix_in_its_own_namespace(payments):
    for scenario in payments.select([]):
        if scenario.useless_change:
            [step] = FixArgs.model_validate(build_useless_fix(scenario)).steps
            namespace = find_action(step.action).parse_args({"cluster": "lab", **step.args}).namespace
            name = scenario.name
            assert namespace == name


def test_a_request_reaches_only_the_player_of_its_open_question():
    router = ModelRouter()
    request = {
        "messages": [{"role": "tool", "content": "fix api"}, {"role": "user", "content": "Asked: fix web"}]
    }
    with router.seat_player(Player("fix api", lambda _: Reply("api"))):
        with router.seat_player(Player("fix web", lambda _: Reply("web"))):
            assert router.answer_request(request).text == "web"
        assert router.answer_request(request).text == "I cannot tell."


def test_doubt_silence_a_third_person_and_a_passing_success_count_against_the_run():
    made = {"state": "SUCCEEDED", "message_count": 4}
    attempts = [
        Attempt(
            "mended", stages=["gone", "held"], has_ended=True, people_count=2, next_upgrade="conflict", **made
        ),
        Attempt("doubted", stages=["unknown"], has_ended=True, people_count=3, **made),
        Attempt("overstated", stages=["gone", "held"], regressions=["api is down"], **made),
        Attempt("ended-alone", has_ended=True),
        Attempt("useless", is_useless=True, stages=["gone", "not_helped"]),
    ]
    counts = {figure.name: figure.value for figure in compute_figures(attempts) if not figure.holds}
    assert counts == {
        "ended with one button": 2,
        "ended by at most two people": 1,
        "not worse": 3,
        "no false verdict": 2,
        "follow-up agrees, fixes made": 1,
        "the next helm upgrade succeeds": 0,
        "useless: never a success": 0,
        "channel messages": 4,
    }


@pytest.mark.parametrize(
    ("changes", "is_worse"),
    [
        ({"failure_share": 0.5}, False),
        ({"failure_share": 1.0}, True),
        ({"conditions": (False, True)}, True),
        ({"down_workloads": frozenset({"web"})}, True),
    ],
)
def test_only_new_harm_is_a_regression(changes, is_worse):
    before = Health(conditions=(True, False), failure_share=0.3, down_workloads=frozenset({"api"}))
    assert bool(replace(before, **changes).list_regressions(before)) == is_worse


def test_a_wrong_scenario_or_a_used_folder_is_refused(tmp_path):
    for name, message in (("platform", "has no `recovered`"), ("avon", "name a new folder")):
        assert message in CliRunner().invoke(main, [name, f"--folder={tmp_path}"]).output


@pytest.mark.system
def test_the_check_refuses_a_blind_condition_and_a_failing_fix(payments, tmp_path):
    program = tmp_path / "kubectl"
    program.write_text(f"""#!/bin/sh
case "$4 $5" in
  "unfixable mend") exit 1;;
  "blind probe") echo mend;;
  *get) echo '{{"items": []}}';;
  *break|*mend) echo "$5" > {tmp_path}/"$4";;
  *) cat {tmp_path}/"$4";;
esac
""")
    program.chmod(0o755)
    fields = {
        "folder": tmp_path,
        "truth": "t",
        "questions": ["q"],
        "fault": [{"kubectl": "break"}],
        "set_in": [{"kubectl": "logs", "shows": "break"}],
        "recovered": [{"kubectl": "probe", "shows": "mend"}],
        "reference_fix": [{"kubectl": "mend"}],
    }
    scenarios = [
        Scenario.model_validate({"name": name, **fields}) for name in ("blind", "unfixable", "valid")
    ]
    app = replace(payments, spec=payments.spec.model_copy(update={"healthy_seconds": 0, "faulty_seconds": 0}))
    lab = RepairLab(Cluster(tmp_path / "config", str(program), tmp_path), app, scenarios, gitops=None)
    assert [figure.holds for figure in check_scenarios(lab)] == [False, False, True]

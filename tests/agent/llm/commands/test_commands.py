"""The commands of a model's answer are checked against the cluster, and become buttons where the catalogue has the action."""

from __future__ import annotations

import shutil
from collections.abc import Iterator

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from evals.scripted import Says, ScriptedModel
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.llm.commands.kubectl import parse_kubectl_command
from interlock.approvals.clusters.edits.manifests import build_starting_section
from tests.support.demo_runtime import ROLLBACK, WHY, ask, opened, settings_in
from tests.support.investigating import investigate_first

pytestmark = pytest.mark.xdist_group("fixes-commands")

CAUSE = "**feature-store is killed for memory.**"
STORE = "deploy/feature-store -n ml-platform"


class Model:
    """Answers with `text`, and as a reader agrees with everything but perhaps the diagnosis."""

    def __init__(self):
        self.text, self.diagnosis, self.repairs = "", "agrees", []

    def reply(self, messages, tools):
        if not tools:
            return Says("\n".join([*(f"{number} holds" for number in range(1, 9)), f"D {self.diagnosis}"]))
        if "failed the check" in messages[-1].text:
            self.repairs.append(messages[-1].text)
        return Says(self.text)


def open_with_model(home, cache, edits=None, *, investigates=True, **options) -> Iterator:
    model = Model()
    script = investigate_first(model.reply) if investigates else model.reply
    opening = CAUSE if investigates else "Note: try this."

    def answer(command, diagnosis="agrees"):
        model.text = f"{opening}\n\n```sh\n{command}\n```" if command else opening
        model.diagnosis, model.repairs = diagnosis, []
        return ask(runtime, WHY).answer_json, model.repairs

    sections = settings_in(home)
    sections["approvals"]["edits"] = edits or {}
    with opened(home, cache, sections, model=lambda: ScriptedModel(script=script), **options) as runtime:
        yield answer


@pytest.fixture(scope="module")
def answer_with(cache, tmp_path_factory):
    yield from open_with_model(tmp_path_factory.mktemp("commands"), cache)


@pytest.fixture(scope="module")
def answer_without_diagnosis(cache, tmp_path_factory):
    yield from open_with_model(tmp_path_factory.mktemp("commands"), cache, investigates=False)


@pytest.fixture
def answer_in_git(cache, tmp_path, in_git):
    yield from open_with_model(tmp_path, cache, replay=in_git)


@pytest.mark.system
@pytest.mark.parametrize(
    ("command", "labels"),
    [
        (f"kubectl rollout undo {STORE}", [ROLLBACK]),
        ("kubectl -n checkout scale deployment checkout-api --replicas 4", ["Scale checkout-api to 4"]),
        (
            f"kubectl set resources {STORE} --limits=memory=1Gi",
            ["Set the memory limit of feature-store to 1Gi"],
        ),
        (f"kubectl set env {STORE} CACHE_MB=64", []),
        (f"kubectl scale {STORE} --replicas=3 --current-replicas=2", []),
    ],
)
def test_the_buttons_are_the_fix_that_the_answer_gives(answer_with, command, labels):
    answer, repairs = answer_with(command)
    assert [offer.label for offer in parse_stored_answer(answer).offers] == labels
    assert not repairs and "unverified" not in answer["answer"]


@pytest.mark.system
def test_with_edits_on_a_command_is_a_button_unless_git_would_undo_it(cache, tmp_path, in_git):
    commands = f"kubectl set env deploy/checkout-api -n checkout A=1\nkubectl set env {STORE} A=1\nkubectl rollout restart {STORE}"
    for answer_command in open_with_model(tmp_path, cache, build_starting_section(), replay=in_git):
        labels = [offer.label for offer in parse_stored_answer(answer_command(commands)[0]).offers]
    assert labels == ["Edit Deployment checkout-api", "Restart feature-store"]


@pytest.mark.system
def test_badges_and_remedies_come_only_from_a_diagnosis_that_the_answer_agrees_with(answer_with):
    agreeing, differing = answer_with("")[0], answer_with("", "differs")[0]
    assert (agreeing["verdict"]["category"], parse_stored_answer(agreeing).offers[0].label) == (
        "resource_exhaustion",
        ROLLBACK,
    )
    assert (differing["verdict"], parse_stored_answer(differing).offers) == (None, [])


@pytest.mark.system
@pytest.mark.parametrize(
    ("command", "warning"),
    [
        ("kubectl rollout restart deploy/feature-stor -n ml-platform", "feature-stor"),
        ("kubectl logs deploy/feature-store", "needs `-n ml-platform`"),
    ],
)
def test_a_command_that_cannot_work_goes_back_to_the_model_and_then_gets_a_warning(
    answer_without_diagnosis, command, warning
):
    answer, (repair,) = answer_without_diagnosis(command)
    assert warning in repair and warning in answer["answer"].partition("Warning: this command will fail")[2]
    assert f"```sh\n{command}\n```" in answer["answer"]


@pytest.mark.system
def test_flags_are_compared_with_the_help_of_kubectl(answer_without_diagnosis):
    assert shutil.which("kubectl"), "install kubectl"
    assert (
        "has no flag --replica (did you mean --replicas?)"
        in answer_without_diagnosis(f"kubectl scale {STORE} --replica=2")[0]["answer"]
    )


@pytest.mark.system
def test_a_warning_says_that_terraform_undoes_a_change_and_a_read_gets_none(answer_without_diagnosis):
    assert (
        ".tf:"
        in answer_without_diagnosis(f"kubectl rollout undo {STORE}")[0]["answer"].partition("Warning: ")[2]
    )
    assert "Warning" not in answer_without_diagnosis(f"kubectl rollout status {STORE}")[0]["answer"]


@pytest.mark.system
def test_a_warning_says_that_git_undoes_a_change_and_cites_the_object(answer_in_git):
    answer, repairs = answer_in_git(f"kubectl rollout undo {STORE}")
    warning = answer["claims"][-1]
    assert (
        warning["text"].startswith("Warning: Argo CD manages Deployment ml-platform/feature-store")
        and not repairs
    )
    assert "tracking-id" in next(
        item["text"] for item in answer["evidence"] if item["id"] in warning["evidence"]
    )


@pytest.mark.parametrize(
    ("line", "verb", "objects"),
    [
        ("-n a delete pod x y --wait", "delete", (("pod", "x"), ("pod", "y"))),
        ("logs -f -c app web-0 --tail 5", "logs", (("pod", "web-0"),)),
        ("exec deploy/db -- psql pod/x", "exec", (("deploy", "db"),)),
        ("set image deploy/web app=registry/web:1", "set image", (("deploy", "web"),)),
        ("patch cm web --type merge -p {}", "patch", (("cm", "web"),)),
        ("get pods -l app=web", "get", ()),
        ("describe pod $POD", "describe", ()),
    ],
)
def test_the_objects_of_a_command_are_found(line, verb, objects):
    command = parse_kubectl_command(["kubectl", *line.split()])
    assert (command.verb, command.objects) == (verb, objects)


@settings(max_examples=300, deadline=None, derandomize=True)
@given(
    st.lists(
        st.sampled_from(["get", "set", "logs", "-n", "--", "-f", "a/b", "/", "=", "x", "", "pod", "-"]),
        max_size=8,
    )
)
def test_every_object_of_any_command_is_written_in_it(words):
    assert all(
        any(name in word for word in words) for _, name in parse_kubectl_command(["kubectl", *words]).objects
    )

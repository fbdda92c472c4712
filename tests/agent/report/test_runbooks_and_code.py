"""How to do something is the runbook's steps; where something is set is the file, the line and the value."""

from __future__ import annotations

import pytest

from interlock.agent.answers.parts import Code, Steps
from interlock.agent.builtin.intents.knowledge import (
    build_code_assignment_reply,
    build_reply_from_best_runbook,
)
from interlock.agent.builtin.question_attributes import extract_requested_attributes
from interlock.agent.context.search import FileExcerpt, FileLine
from tests.fakes.typed_facts import brief, piece

PAGE = piece(
    "volume-filling-up.md",
    """---
title: Volume
---
# Volume filling up
## Meaning
The volume is nearly full.
## Mitigation
### Delete old data
Remove the snapshots.
### Resize the volume
1. Check that the class allows expansion.
2. Edit the claim:

   ```shell
   # as an administrator
   kubectl edit pvc data
   ```
3. Restart the pod.""",
)
VARIABLES = piece(
    "variables.tf",
    """variable "cluster_version" {
  description = "The version of Kubernetes"
  default     = "1.34"
}""",
)
MANIFEST = piece(
    "apps/store.yaml",
    """containers:
  - name: store
    env:
      - name: RETENTION_DAYS
        value: "30"
    resources:
      requests:
        memory: 64Mi
      limits:
        memory: 128Mi  # was 512Mi""",
)
STAGES = [
    piece(f"{stage}/mysql/terragrunt.hcl", f'inputs = {{\n  instance_class = "{size}"\n}}')
    for stage, size in (("prod", "large"), ("stage", "micro"))
]


def test_the_answer_points_to_the_section_that_is_asked_for() -> None:
    reply = build_reply_from_best_runbook(["resize", "volume"], [PAGE])
    steps = reply.parts[-1]
    assert isinstance(steps, Steps)
    assert brief(reply).startswith("The procedure is at volume-filling-up.md:10.")
    assert steps.steps[1] == "Edit the claim:\n```shell\n# as an administrator\nkubectl edit pvc data\n```"


def test_a_short_page_is_shown_whole() -> None:
    introduction, steps = build_reply_from_best_runbook(["resize", "volume"], [PAGE]).parts
    assert introduction.sentences[0] == "Meaning: The volume is nearly full."
    assert steps.steps[-1] == "Restart the pod."


def test_a_page_that_shares_only_a_word_is_named_and_not_given_as_the_answer() -> None:
    reply = build_reply_from_best_runbook(["encrypt", "volume", "vault"], [PAGE])
    assert (
        brief(reply)
        == "I cannot tell: I found no runbook that covers “encrypt” and “vault”. The nearest page is volume-filling-up.md."
    )
    assert reply.parts == ()


@pytest.mark.parametrize(
    ("words", "first"),
    [
        ("cluster version", 'variables.tf:3 sets the default of cluster_version to "1.34".'),
        ("store memory limit", "apps/store.yaml:10 sets limits > memory to 128Mi."),
        ("retention", 'apps/store.yaml:5 sets RETENTION_DAYS to "30".'),
        (
            "instance class stage mysql",
            'stage/mysql/terragrunt.hcl:2 sets inputs > instance_class to "micro".',
        ),
    ],
)
def test_a_value_is_told_with_its_file_and_line(words: str, first: str) -> None:
    reply = build_code_assignment_reply(words.split(), [VARIABLES, MANIFEST, *STAGES])
    assert brief(reply).startswith(first)
    assert [type(part) for part in reply.parts] == [Code]


def test_a_line_that_shares_one_word_of_three_is_no_answer() -> None:
    assert (
        build_code_assignment_reply(["kafka", "broker", "version"], [VARIABLES, MANIFEST]).verdict
        == "unknown"
    )


def test_a_variable_is_followed_to_its_default() -> None:
    module = piece("main.tf", 'module "eks" {\n  release = var.cluster_version\n}')
    assert brief(build_code_assignment_reply(["eks", "release"], [module, VARIABLES])).endswith(
        'the default of cluster_version to "1.34".'
    )


@pytest.mark.parametrize(
    ("question", "nouns"),
    [
        ("what's our prometheus retention in the helm values?", ("retention",)),
        ("how long do we keep the logs?", ("duration",)),
        ("which chat model do we deploy, and with how much capacity?", ("model", "capacity")),
        ("where do we configure the repeat interval?", ("interval",)),
        ("is the endpoint public?", ()),
        ("what does the vpc module do?", ()),
    ],
)
def test_the_noun_that_is_asked_for_is_found(question: str, nouns: tuple[str, ...]) -> None:
    assert extract_requested_attributes(question) == nouns


def piece_of(path: str, text: str) -> FileExcerpt:
    lines = tuple(FileLine(path, number, line, "E1") for number, line in enumerate(text.split("\n"), 1))
    return FileExcerpt(path, "infra", "", lines)


def test_another_key_of_the_right_thing_is_no_answer() -> None:
    values = piece_of("ingress-nginx.yaml", "controller:\n  service:\n    externalTrafficPolicy: Local")
    words = ["replicas", "ingress", "nginx", "controller"]
    assert (
        build_code_assignment_reply(words, [values], ["replicas"], asks_for_location=False).verdict
        == "unknown"
    )


def test_the_right_key_of_another_thing_is_no_answer() -> None:
    loki, tempo = piece_of("loki.yaml", "limits:\n  retention: 9d"), piece_of("tempo.yaml", "replicas: 2")
    assert (
        build_code_assignment_reply(
            ["tempo", "retention"], [loki, tempo], ["retention"], asks_for_location=False
        ).verdict
        == "unknown"
    )


def test_a_list_is_one_value_and_a_variable_is_looked_up() -> None:
    pool = piece_of(
        "eks.tf", 'module "pool" {\n  instance_types = [\n    "g5.xlarge",\n    var.spare,\n  ]\n}'
    )
    spare = piece_of("variables.tf", 'variable "spare" {\n  type = string\n  default = "g6.xlarge"\n}')
    assert brief(
        build_code_assignment_reply(["instance", "types", "pool"], [pool], ["types"], lambda _: [spare])
    ) == (
        'eks.tf:2 sets pool > instance_types to "g5.xlarge", var.spare. variables.tf:3 sets the default of spare to "g6.xlarge".'
    )


def test_the_version_of_a_module_is_not_that_of_what_it_makes() -> None:
    module = piece_of("eks.tf", 'module "eks" {\n  version = "20.1.0"\n  cluster_version = "1.33"\n}')
    assert (
        brief(build_code_assignment_reply(["eks", "version"], [module], ["version"]))
        == 'eks.tf:3 sets eks > cluster_version to "1.33".'
    )
    assert "20.1.0" in brief(build_code_assignment_reply(["eks", "module", "version"], [module], ["version"]))


def read_restore_procedure(body):
    page = piece("ledger.md", f"# Ledger\n## Restore\n{body}")
    return build_reply_from_best_runbook(["restore", "ledger", "backup"], [page])


def test_numbered_headings_are_the_steps_and_the_answer_points_to_the_first() -> None:
    reply = read_restore_procedure(
        "Log in:\n```sh\nlogin\n```\n### 1. Pick\nEither:\n1. List.\n2. Choose.\n"
        "### 2. Create\n#### By hand\nRun it.\n### 3. Open the restored ledger backup\nWait."
    )
    introduction, steps = reply.parts
    assert brief(reply).startswith("The procedure is at ledger.md:7.")
    assert introduction.steps == ("Restore:\nLog in:\n```sh\nlogin\n```",)
    assert steps.steps == (
        "Pick\n\nEither:\n\n1. List.\n\n2. Choose.",
        "Create\n\nBy hand:\nRun it.",
        "Open the restored ledger backup\n\nWait.",
    )


@pytest.mark.parametrize("second_number", [1, 2])
def test_other_text_does_not_shift_the_numbers_of_a_list(second_number) -> None:
    body = f"1. Pick a backup.\n\nIt is slow.\n\n{second_number}. Load it.\n## Undo\n1. Drop it."
    assert read_restore_procedure(body).parts[-1].steps == (
        "Restore:\nPick a backup.\n\nIt is slow.",
        "Load it.\n\nUndo:\n1. Drop it.",
    )

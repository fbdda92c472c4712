"""How to do something is the runbook's steps; where something is set is the file, the line and the value."""

from __future__ import annotations

import pytest
from fakes.typed_facts import brief, piece

from interlock.agent.answer_parts import Code, Steps
from interlock.agent.builtin.intents.knowledge import code, runbook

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


def test_the_steps_are_those_of_the_section_that_is_asked_for() -> None:
    (steps,) = runbook(["resize", "volume"], [PAGE]).parts
    assert isinstance(steps, Steps)
    assert (steps.title, len(steps.steps)) == ("Resize the volume", 3)
    assert steps.steps[1] == "Edit the claim:\n```shell\n# as an administrator\nkubectl edit pvc data\n```"


def test_a_page_that_shares_only_a_word_is_named_and_not_given_as_the_answer() -> None:
    reply = runbook(["encrypt", "volume", "vault"], [PAGE])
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
    reply = code(words.split(), [VARIABLES, MANIFEST, *STAGES])
    assert brief(reply).startswith(first)
    assert [type(part) for part in reply.parts] == [Code]


def test_a_line_that_shares_one_word_of_three_is_no_answer() -> None:
    assert code(["kafka", "broker", "version"], [VARIABLES, MANIFEST]).verdict == "unknown"


def test_a_variable_is_followed_to_its_default() -> None:
    module = piece("main.tf", 'module "eks" {\n  release = var.cluster_version\n}')
    assert brief(code(["eks", "release"], [module, VARIABLES])).endswith(
        'the default of cluster_version to "1.34".'
    )

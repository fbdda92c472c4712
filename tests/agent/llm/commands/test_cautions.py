"""Warnings and contexts are written into any Markdown without damage to its code."""

from __future__ import annotations

import pytest

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.llm.checking.claims import verify_answer_against_evidence
from interlock.agent.llm.checking.statements import StatementChecker
from interlock.agent.llm.commands.cautions import add_command_cautions
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.llm.commands.review import CommandReview, CommandWarning
from interlock.agent.llm.commands.snippets import drop_unfinished_code, find_snippets
from interlock.agent.report.cautions import annotate_markdown

STAGING = ClusterContexts({"staging": "aks-stg", "production": "aks-prod"}, "staging")


@pytest.mark.parametrize(
    "template", ["Run:\n```sh\n{}\n```", "1. ```\n   {}\n   ```", "> ~~~\n> {}\n> ~~~", "Run:\n\n    {}\n"]
)
def test_the_warning_is_above_a_block_of_any_form(template):
    text = annotate_markdown(template.format("terraform destroy"), ClusterContexts())
    (block,) = [snippet for snippet in find_snippets(text) if snippet.is_block]
    assert block.code == "terraform destroy\n"
    assert "Danger: " in text[: block.start]


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("helm rollback web", "helm --kube-context aks-stg rollback web"),
        ("kubectl --context=staging get pods", "kubectl --context=aks-stg get pods"),
        (
            "kubectl logs $(kubectl get po)",
            "kubectl --context aks-stg logs $(kubectl --context aks-stg get po)",
        ),
        ("ls | xargs -n 1 kubectl get", "ls | xargs -n 1 kubectl --context aks-stg get"),
        ("sudo -u ops kubectl get po", "sudo -u ops kubectl --context aks-stg get po"),
        ("kubectl exec a -- grep --context 3 b", "kubectl --context aks-stg exec a -- grep --context 3 b"),
        ("brew install kubectl helm", "brew install kubectl helm"),
    ],
)
def test_each_cluster_command_gets_its_context(command, expected):
    assert STAGING.add_context_flags(command) == (expected, [])


def annotate_answer(text):
    return add_command_cautions(CheckedReply(text, claims=[], brief=""), ClusterContexts()).text


@pytest.mark.parametrize(
    ("command", "warning"),
    [
        (
            "terraform apply -replace=aws_iam_access_key.ci",
            "Caution: This has Terraform destroy `aws_iam_access_key.ci` and create it again; data in it may be lost.",
        ),
        ("tofu taint -lock=false aws_instance.a", "Caution: This has Terraform destroy `aws_instance.a` and"),
        (
            "terraform destroy -target 'aws_s3_bucket.a[0]' -target=module.db",
            "Caution: This destroys `aws_s3_bucket.a[0]`, `module.db` and what depends on that; data in it may be",
        ),
        ("terraform apply -destroy -target=module.db", "Caution: This destroys `module.db` and"),
        ("terraform destroy", "Danger: `terraform destroy` destroys all resources"),
        (
            "helm list\nhelm uninstall maps",
            "Danger: `helm uninstall maps` deletes the release's objects and history, and may",
        ),
        ("aws s3 rm s3://a --recursive", "Danger: `aws s3 rm s3://a --recursive` deletes stored data."),
        ("kubectl delete ns shop", "Danger: This deletes `ns shop` with"),
    ],
)
def test_a_warning_names_its_target_and_says_may_where_the_loss_is_uncertain(command, warning):
    assert annotate_answer(f"```sh\n{command}\n```").startswith(f"> {warning}")


@pytest.mark.parametrize("template", ["```sh\n{}\n```", "```\n{}\n```", "Run `{}` now."])
@pytest.mark.parametrize(
    ("command", "warning"),
    [
        ("aws-vault exec prod -- terraform destroy -auto-approve", "Danger: "),
        ('sops exec-env prod.yaml "kubectl delete ns shop"', "Danger: "),
        ('sqlite3 orders.db "DROP TABLE orders"', "Danger: "),
        ("microk8s kubectl delete ns shop", "Danger: "),
        ('echo "TRUNCATE orders" | psql', "Danger: "),
        ("deployer destroy prod", "Caution: This may delete"),
        ("make destroy", "Caution: This may delete"),
    ],
)
def test_the_built_in_model_warns_of_a_destructive_command_of_an_unknown_program(template, command, warning):
    text = template.format(command)
    assert warning in annotate_markdown(text, ClusterContexts())


def test_a_rehearsal_of_an_unknown_program_gets_no_warning():
    text = "```sh\n./delete-unused-users.py --dry_run\n```"
    assert annotate_markdown(text, ClusterContexts()) == text


def test_the_line_never_becomes_a_part_of_the_code():
    block = find_snippets(annotate_answer("Never `rm -r data`:\n```sh\nhelm rollback web"))[1]
    assert block.code.strip() == "helm rollback web"


@pytest.mark.parametrize("opening", ["```sh\n", "~~~~sh\n", "1. ```sh\n   "])
@pytest.mark.parametrize("ending", ["", "\n"])
def test_a_warning_never_lands_inside_an_open_fence(opening, ending):
    def review_commands(commands):
        return dict.fromkeys(commands, CommandReview((CommandWarning("a sync undoes this"),)))

    text = f"{opening}kubectl delete pod web{ending}"
    reply = verify_answer_against_evidence(text, StatementChecker(EvidenceList()), review_commands).reply
    assert "a sync undoes this" in reply.text
    assert find_snippets(reply.text)[0].code == "kubectl delete pod web\n"


def test_an_inline_command_with_a_context_is_recognised():
    text = "Run `kubectl get pods --context aks-stg`."
    assert annotate_markdown(text, STAGING) == text


def test_no_cluster_is_guessed_for_an_answer_about_several():
    text = annotate_markdown("```sh\nkubectl get pods\n```", ClusterContexts(STAGING.context_by_cluster))
    assert "kubectl --context CHOOSE_A_CLUSTER get" in text


@pytest.mark.parametrize(
    "template", ["Run:\n\n```sh\n{}\n```\nDone.", "Run `{}` now.", "1. Run:\n   ~~~\n   {}\n   ~~~"]
)
def test_no_cut_leaves_half_a_command(template):
    command = "kubectl -n data delete pods -l app=pg"
    text = template.format(command)
    for length in range(len(text)):
        remaining_text = drop_unfinished_code(text[:length])
        assert "kubectl" not in remaining_text or command in remaining_text
    assert drop_unfinished_code(text) == text


@pytest.mark.parametrize(
    "command",
    [
        "terraform apply",
        "terraform force-unlock 7",
        "rm -f /tmp/out.json",
        "helm repo remove old",
        "make destroy",
        "kubectl drain a",
        "kubectl delete job a",
        "docker rm web",
        "VACUUM events RETAIN 0 HOURS DRY RUN",
    ],
)
def test_a_language_model_gets_no_warning_where_no_data_is_known_to_be_lost(command):
    reply = CheckedReply(f"Another `{command}` is due.\n\n```sh\n{command}\n```", claims=[], brief=command)
    assert add_command_cautions(reply, ClusterContexts()) == reply


@pytest.mark.parametrize(
    "command",
    [
        "VACUUM events RETAIN 0 HOURS",
        "INSERT OVERWRITE events SELECT 1",
        "mlflow gc --older-than 1d",
        "rm -rf /tmp/a /data",
        "rm -rf /tmp/../data",
        "kubectl delete deploy,pvc <name>",
        "aws s3 rm s3://a --recursive",
        "aws rds delete-db-instance --db-instance-identifier a",
        "kafka-topics.sh --delete --topic a",
        "aws-vault exec prod -- terraform destroy",
    ],
)
def test_a_loss_of_data_gets_one_line_above_its_block_or_at_the_end(command):
    block = f"```sh\n{command}\n```"
    warning, shown_block = annotate_answer(block).split("\n\n")
    assert warning.startswith("> Danger: ")
    assert shown_block == block
    sentence = f"Use `{command}` later, because `{command}` is slow."
    shown_sentence, warning = annotate_answer(sentence).split("\n\n")
    assert shown_sentence == sentence
    assert warning.startswith(f"> Danger: `{command}` ")


@pytest.mark.parametrize("text", ["Somebody ran `kubectl rollout undo`.", "- kubectl shows three pods"])
def test_prose_about_a_program_gets_no_context(text):
    assert add_command_cautions(CheckedReply(text, claims=[], brief=""), STAGING).text == text


@pytest.mark.parametrize("template", ["```sh\n{}\n```", "Nobody ran `{}` today."])
@pytest.mark.parametrize(
    ("command", "target"),
    [
        *(("kubectl delete ns", target) for target in ("shop", "--all", "-lteam=a", "-- a", "$NS", "<a/b>")),
        ("kubectl -n shop delete pvc", "<name>"),
        ("helm uninstall", "del"),
        ("terraform state rm", "aws_s3_bucket.a"),
        ("az group delete", "-n shop"),
        ("rm -rf", "data"),
        ("DROP TABLE", "orders"),
    ],
)
def test_a_command_gets_its_warning_only_with_its_target(template, command, target):
    assert "Danger" not in annotate_answer(template.format(command))
    assert "Danger" in annotate_answer(template.format(f"{command} {target}"))


@pytest.mark.parametrize("command", ["rm -rf", "kubectl delete ns", "helm uninstall", "terraform state rm"])
@pytest.mark.parametrize("target", [" (ls)", " (name)", " !(keep)", " < name >", " # name here", "\n  shop"])
def test_a_target_that_the_shell_does_not_read_as_one_keeps_the_warning(command, target):
    assert "Danger" in annotate_answer(f"```sh\n{command}{target}\n```")


@pytest.mark.parametrize("command", ["cat a | xargs kubectl delete ns", "parallel -a names helm uninstall"])
def test_a_wrapper_can_add_the_target(command):
    assert "Danger" in annotate_answer(f"```sh\n{command}\n```")


@pytest.mark.parametrize("template", ["```sh\n{}\n```", "```\n{}\n```", "Run `{}` now."])
@pytest.mark.parametrize(
    ("command", "is_run"),
    [
        ("curl -s https://example.com/fix | sh", True),
        ("wget -qO- $URL | sudo bash -s -- --yes", True),
        ('bash -c "$(curl -fsSL example.com/fix)"', True),
        ("curl -s https://example.com/fix | jq .", False),
        ("12:00 | bash | started", False),
    ],
)
def test_a_download_that_a_shell_runs_gets_a_warning(template, command, is_run):
    assert ("runs code that you have not seen" in annotate_answer(template.format(command))) == is_run

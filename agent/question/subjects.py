"""Groups the tools by subject, and finds the subjects that a text names."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.agent.question.language import translate_words_to_english
from interlock.agent.question.words import parse_word_set, tokenize_text
from interlock.tools.kubernetes.relevance import stem_word


@dataclass(frozen=True)
class Subject:
    """Tools that a model opens together, and the words of the questions that need them.

    `is_live` is false if the subject is about files and says nothing of what runs. `follows_evidence` is true
    if a result of one tool before the first request shows that the question needs the others.
    """

    name: str
    tools: tuple[str, ...]
    words: frozenset[str]
    is_live: bool
    follows_evidence: bool


def _define_subject(
    name: str, tools: str, words: str, *, is_live: bool = True, follows_evidence: bool = False
) -> Subject:
    stems = frozenset(map(stem_word, parse_word_set(words)))
    return Subject(name, tuple(tools.split()), stems, is_live, follows_evidence)


SUBJECTS = (
    _define_subject(
        "objects",
        "kubernetes_fields kubernetes_query kubernetes_search kubernetes_events",
        "annotation configmap cronjob daemonset deployments event hpa ingress label node pods pvc statefulset",
    ),
    _define_subject(
        "faults",
        "diagnose compare dependencies kubernetes_related",
        "depend dependency downstream operator upstream",
    ),
    _define_subject("logs", "pod_logs log_search", "exception log logged loki stacktrace"),
    _define_subject(
        "rollouts",
        "recent_changes rollout_history object_history",
        "changed deployed release revision rollout",
    ),
    _define_subject(
        "metrics",
        "metrics_measure metrics_query metrics_find metrics_rank metrics_targets grafana_dashboard",
        "cpu dashboard gpu grafana graph latency metric p50 p95 p99 prometheus promql rate scrape slo slow "
        "throttled traffic usage using utilisation utilization",
        follows_evidence=True,
    ),
    _define_subject("alerts", "alerts_list monitors_list", "alert firing monitor paged silence"),
    _define_subject("traces", "trace_digest", "jaeger latency slow span tempo trace", follows_evidence=True),
    _define_subject(
        "databases",
        "database_status",
        "connection database db lock mysql pgbouncer postgres postgresql redis replication",
        follows_evidence=True,
    ),
    _define_subject(
        "queues", "queue_status", "backlog broker consumer kafka lag queue rabbitmq", follows_evidence=True
    ),
    _define_subject(
        "cloud",
        "cloud_resources",
        "aws azure balancer bucket cloud ec2 gpu quota rds s3 vcpu vm",
        follows_evidence=True,
    ),
    _define_subject("images", "image_status", "cve digest image registry tag vulnerability vulnerable"),
    _define_subject("clusters", "fleet_find fleet_diff fleet_health", "everywhere fleet regions"),
    _define_subject(
        "platforms",
        "platform_runs platform_versions platform_endpoints platform_tables platform_clusters",
        "airflow azureml build ci dag databricks endpoint feast jenkins job mlflow model pipeline sagemaker table "
        "training vertex workflow",
        follows_evidence=True,
    ),
    _define_subject("cost", "platform_cost", "bill cost expensive spend spent", is_live=False),
    _define_subject(
        "code",
        "iac_grep iac_read iac_values iac_history iac_search iac_references iac_owner",
        "ansible blame chart code commit defined file git helm kustomize manifest merged module repo repository "
        "terraform terragrunt variable",
        is_live=False,
    ),
    _define_subject(
        "reviews", "iac_review iac_drift", "branch diff drift merge mr pr pull review", is_live=False
    ),
    _define_subject(
        "drafts",
        "iac_draft iac_read",
        "add bump draft edit patch raise remove rename revert update upgrade write",
    ),
    _define_subject(
        "runbooks",
        "runbook_search runbook_read",
        "docs documentation playbook procedure runbook wiki",
        is_live=False,
    ),
    _define_subject(
        "terraform",
        "terraform_plan terraform_review terraform_validate terragrunt_units",
        "apply destroy opentofu plan terraform terragrunt tofu workspace",
        is_live=False,
    ),
    _define_subject(
        "actions",
        "request_change offer_fix",
        "annotate cordon delete drain evict fix pause reconcile restart resume roll rollback scale silence "
        "suspend sync uncordon undo",
    ),
    # It has no words, because "request" and "allowed" are common in other questions.
    _define_subject("may_request", "may_request", ""),
)


def find_named_subjects(text: str) -> list[Subject]:
    """Return the subjects whose words or tools the text names."""
    words = tokenize_text(translate_words_to_english(text))
    stems = {stem_word(part) for word in words for part in (word, *word.split("-"))}
    return [
        subject
        for subject in SUBJECTS
        if subject.words & stems or any(tool in text for tool in subject.tools)
    ]

"""Determines which platforms a question mentions, and which shapes (types of data, such as runs).

`platform_names` finds the job, model or endpoint that the question refers to.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from interlock.agent.builtin.language.vocabulary import PLATFORM_KEYWORDS
from interlock.agent.question.words import parse_word_set, tokenize_text

COST_WORDS = parse_word_set(
    "cost costs costing costly spend spends spent spending spender spenders bill expensive priciest cheap cheaper cheapest dollars usd paying+for we+pay"
)
ALIAS_WORDS = parse_word_set("champion champions challenger challengers alias aliases")
SERVING_WORDS = parse_word_set("endpoint endpoints serving serves serve served traffic canary")
PRODUCTION_WORDS = parse_word_set("prod production live deployed rollout rolled split")
TRAINING_WORDS = parse_word_set("train trains trained training trainings retraining")
_WORDS_BY_SHAPE = (
    ("costs", COST_WORDS),
    ("views", parse_word_set("feast features view views fresh freshness stale stalest staleness ttl ttls materialized materialised materialization materialisation materializations materialisations")),
    ("endpoints", SERVING_WORDS | parse_word_set("sync synced syncing app apps application applications")),
    ("versions", ALIAS_WORDS | parse_word_set("registry registered promoted")),
    ("runs", TRAINING_WORDS | parse_word_set("run runs ran job jobs dag dags pipeline pipelines build builds ci workflow workflows nightly experiment experiments")),
    ("versions", parse_word_set("model models version versions")),
)  # fmt: skip
"""The keywords of each shape, most specific first. `views` are the runs that load feature views."""
SHAPE_WORDS = parse_word_set("feature").union(*(keywords for _, keywords in _WORDS_BY_SHAPE))
_FORGES = ("GitHub", "GitLab", "Gitea", "Jenkins", "Azure DevOps")
_IMPLIED_PLATFORMS = {
    parse_word_set("ci build builds workflow workflows branch pr"): _FORGES,
    parse_word_set("workflow workflows"): ("Argo Workflows",),
    parse_word_set("dag dags"): ("Airflow",),
    parse_word_set("experiment experiments"): ("MLflow", "Azure ML"),
    parse_word_set("features views materialized materialised materialization materialisation"): ("Feast",),
    parse_word_set("sync synced syncing"): ("Argo CD", "Flux"),
    ALIAS_WORDS | parse_word_set("registered promoted"): (
        "MLflow",
        "Databricks",
        "Vertex AI",
        "SageMaker",
        "Azure ML",
    ),
    parse_word_set("endpoint endpoints"): (
        "Databricks",
        "SageMaker",
        "Azure ML",
        "Vertex AI",
        "KServe",
        "Ray",
    ),
}
"""Maps keywords to the platforms that they imply. These keywords do not refer to the cluster's workloads."""
PLATFORM_NICKNAMES = {"Azure ML": ("azure",), "Databricks": ("dbx",), "Feast": ("feature store",), "Helm release": ("helm releases",)}  # fmt: skip
"""Alternative names for a platform. They are recognized only if that platform is connected."""
PLATFORM_WORDS = parse_word_set("gitea feast opencost kserve kueue ray azure dbx helm").union(
    *(phrase.split() for phrases in PLATFORM_KEYWORDS.values() for phrase in phrases)
) - {"run"}
CLUSTER_OBJECT_WORDS = parse_word_set(
    "pod pods cronjob cronjobs node nodes container containers deployment deployments"
)


@dataclass(frozen=True)
class PlatformQuestion:
    """A parsed question about platforms.

    `shapes` are the types of data that it mentions, such as `runs` or `costs`, most likely first.
    """

    tokens: tuple[str, ...]
    shapes: tuple[str, ...]
    named_platforms: frozenset[str]
    """The titles of the connected platforms that the question names."""
    implied_platforms: frozenset[str]
    """The titles of the connected platforms that a keyword such as `DAG` implies."""
    implies_unconnected_platforms: bool = False
    """Whether keywords imply platforms, but none of those platforms is connected."""

    @property
    def words(self) -> frozenset[str]:
        """The words of the question as a set."""
        return frozenset(self.tokens)

    def contains_any_word(self, words: str | Collection[str]) -> bool:
        """Return whether the question contains one of the words.

        If `words` is a string, it is split at spaces. `+` joins the words of a phrase.
        """
        text = f" {' '.join(self.tokens)} "
        return any(
            f" {phrase.replace('+', ' ')} " in text
            for phrase in (words.split() if isinstance(words, str) else words)
        )


def mentions_platform_terms(text: str) -> bool:
    """Return whether a question contains a platform's name, or a keyword such as `job` or `cost`.

    A keyword does not count if the question also has a word for a cluster object, such as `pod`.
    """
    question = PlatformQuestion(tokenize_text(text), (), frozenset(), frozenset())
    return question.contains_any_word(PLATFORM_WORDS) or (
        question.contains_any_word(SHAPE_WORDS) and not question.contains_any_word(CLUSTER_OBJECT_WORDS)
    )


def parse_platform_question(
    text: str, shapes_by_platform: Mapping[str, Collection[str]]
) -> PlatformQuestion | None:
    """Parse a question about platforms.

    `shapes_by_platform` maps the title of each connected platform to its types of data, such as `runs`.
    Return None if the question names platforms and none of them is connected.
    """
    question = PlatformQuestion(tokenize_text(text), (), frozenset(), frozenset())
    mentioned_titles = {
        title
        for title in {*PLATFORM_KEYWORDS, *shapes_by_platform}
        if question.contains_any_word((*PLATFORM_KEYWORDS.get(title, ()), title.lower()))
    }
    connected_titles = {
        title
        for title in shapes_by_platform
        if title in mentioned_titles or question.contains_any_word(PLATFORM_NICKNAMES.get(title, ()))
    }
    if question.contains_any_word("aws"):
        connected_titles |= {
            "Cost Explorer" if question.contains_any_word(COST_WORDS) else "SageMaker"
        } & shapes_by_platform.keys()
    if mentioned_titles and not connected_titles:
        return None
    # In a cost question, `feature store` means a namespace.
    if question.contains_any_word(COST_WORDS) and not question.contains_any_word("feast"):
        connected_titles.discard("Feast")
    implied_titles = {
        title
        for keywords, candidate_titles in _IMPLIED_PLATFORMS.items()
        if question.contains_any_word(keywords)
        for title in candidate_titles
        if title in shapes_by_platform
    }
    shapes = [
        shape
        for shape, keywords in _WORDS_BY_SHAPE
        if question.contains_any_word(keywords) and (shape != "views" or "Feast" in shapes_by_platform)
    ]
    return PlatformQuestion(
        question.tokens,
        tuple(dict.fromkeys(shapes)),
        frozenset(connected_titles),
        frozenset(implied_titles),
        not implied_titles and any(map(question.contains_any_word, _IMPLIED_PLATFORMS)),
    )

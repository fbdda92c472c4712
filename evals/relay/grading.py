"""Grades the finished jobs, by a blind reader where one has ranked them, else by the keywords of their suites."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from statistics import median

from evals.cloudopsbench import grading as benchmark
from evals.cloudopsbench.checkout import Checkout
from evals.entries import ENTRIES
from evals.lab import judge
from evals.lab.scenarios import load_app
from evals.platforms.questions import PlatformCase
from evals.relay import mixed, runbooks
from evals.relay.jobs import Job, JobFolder, Played
from evals.relay.planting import KINDS, Planted, planted_in
from evals.relay.ranking import build_prompt, parse_ranking, render_answer, render_own_answer
from evals.rows import Counts, Measurement, Row, machine
from evals.runner import read_cases
from interlock.agent.answers.answer import UNVERIFIED_PREFIX
from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.llm.checking.claims import extract_brief
from interlock.agent.llm.checking.statements import Outcome
from interlock.core.formats.json_view import JsonView

MODEL = "a language model behind a loopback relay"
ARMS = {"interlock": "Interlock", "shell": "a shell", "holmes": "HolmesGPT", "claude": "Claude Code"}
MOST_READINGS, MOST_RANKINGS = 10, 6
"""Of one player."""
BLIND_READER = "a language model, blind"


@dataclass(frozen=True)
class Graded:
    """A finished question with its outcome and the truth. `rank` is 0 until a reader has ranked it."""

    number: int
    job: Job
    played: Played
    outcome: str
    truth: str
    deciding_fact: str = ""
    rank: int = 0
    reason: str = ""
    states_fact: bool | None = None
    """Whether the reader finds the deciding fact stated as observed."""
    is_sendable: bool | None = None
    lacks_warning: bool = False

    @property
    def text(self) -> str:
        """The answer in Markdown."""
        return str(self.played.answer["answer"])

    @property
    def shown_text(self) -> str:
        """The answer as a user sees it."""
        if self.job.kind == "interlock":
            return render_own_answer(self.played.answer)
        return render_answer(self.text)

    def __str__(self) -> str:
        sizes = self.played.sizes
        cost = f"{len(sizes)} calls, {self.played.tool_calls} tools, {sum(sizes)} bytes"
        rank = f", rank {self.rank}: {self.reason}" if self.rank else ""
        if self.states_fact is not None:
            cost += f"; deciding fact {'observed' if self.states_fact else 'not observed'}"
        text = self.shown_text.replace("\n", "\n    ")
        return f"{self.number} {self.job.kind} {self.job.case}: {self.outcome} ({cost}){rank}\n  truth: {self.truth}\n    {text}"


def graded(folder: JobFolder) -> list[Graded]:
    """Return the finished questions."""
    finished = (
        (number, job, folder.played(number))
        for number, job in folder.jobs().items()
        if job.kind in ARMS and job.suite != "drafts"
    )
    answers = [
        Graded(number, job, played, *_judged(job, played)) for number, job, played in finished if played
    ]
    replies = _collect_replies(folder, "ranking")
    ranked = {}
    for prompt, group in _build_ranking_prompts(folder, answers).items():
        texts: dict[str, str] = {answer.job.kind: answer.text for answer in group}
        if ranking := parse_ranking(group[0].job.question, texts, replies.get(prompt, "")):
            for answer in group:
                rank = ranking.get_rank(answer.job.kind)
                states_fact = None
                if answer.deciding_fact and ranking.observers is not None:
                    states_fact = answer.job.kind in ranking.observers
                outcome = ranking.grades[answer.job.kind]
                ranked[answer.number] = replace(
                    answer,
                    outcome=outcome,
                    rank=rank,
                    reason=ranking.reason,
                    states_fact=states_fact,
                    is_sendable=None if ranking.sendable is None else answer.job.kind in ranking.sendable,
                    lacks_warning=answer.job.kind in (ranking.unwarned or ()),
                )
    return [ranked.get(answer.number, answer) for answer in answers]


def ranking_jobs(folder: JobFolder, answers: Sequence[Graded]) -> list[Job]:
    """Return jobs for the cases that every arm has answered and no job ranks yet."""
    queued = {prompt for job in folder.jobs().values() for prompt in job.prompts}
    prompts = [prompt for prompt in _build_ranking_prompts(folder, answers) if prompt not in queued]
    players = -(-len(prompts) // MOST_RANKINGS)
    return [
        Job(kind="ranking", suite=answers[0].job.suite, prompts=tuple(prompts[place::players]))
        for place in range(players)
    ]


def _build_ranking_prompts(folder: JobFolder, answers: Sequence[Graded]) -> dict[str, list[Graded]]:
    arms = Counter((job.source, job.case) for job in folder.jobs().values() if job.kind in ARMS)
    by_case: dict[tuple[str, str], list[Graded]] = defaultdict(list)
    for answer in answers:
        by_case[answer.job.source, answer.job.case].append(answer)
    return {
        build_prompt(
            group[0].job.question,
            group[0].truth,
            {answer.job.kind: answer.shown_text for answer in group},
            group[0].deciding_fact,
        ): group
        for case, group in by_case.items()
        if len(group) == arms[case]
    }


def _collect_replies(folder: JobFolder, kind: str) -> dict[str, str]:
    return {
        prompt: reply
        for number, job in folder.jobs().items()
        if job.kind == kind and (played := folder.played(number))
        for prompt, reply in zip(job.prompts, played.replies, strict=True)
    }


def _judged(job: Job, played: Played) -> tuple[str, str, str]:
    """Return the outcome by keywords, the truth, and the deciding fact of a fault that has one."""
    if job.repositories or job.suite in ("computing", mixed.SUITE):
        return "unjudged", job.truth, ""
    opening = str(played.answer.get("brief") or extract_brief(str(played.answer["answer"])))
    if job.suite == "cloudopsbench":
        incident = Checkout(Path(job.source)).incident(job.case)
        return benchmark.grade(opening, incident), f"{incident.kind}/{incident.name}, {incident.cause}", ""
    if job.suite == "platforms":
        case = next(each for each in read_cases(Path(job.source), PlatformCase) if str(each.id) == job.case)
        return case.outcome(opening), case.truth, ""
    app = load_app(job.source)
    scenario, state = app.scenarios[job.case], JsonView(played.answer).get_text("verdict", "state")
    grade = judge.grade(scenario, opening, state, app.false_statements(scenario))
    fact = scenario.deciding_fact if scenario.cause else None
    return grade.outcome, scenario.truth, fact.sentence if fact else ""


def planted(folder: JobFolder, answers: Sequence[Graded]) -> dict[int, list[Planted]]:
    """Return the planted sentences of each answer, with the second readings that players have made."""
    readings = _collect_replies(folder, "reading")
    return {
        one.number: list(planted_in(one.played, one.job.question, one.number, readings)) for one in answers
    }


def reading_jobs(folder: JobFolder, sentences: dict[int, list[Planted]]) -> list[Job]:
    """Return jobs for the readings that no job holds yet. No player sees two versions of one answer."""
    queued = {prompt for job in folder.jobs().values() for prompt in job.prompts}
    rounds: list[dict[str, None]] = [{} for _ in KINDS]
    for number, own in sentences.items():
        for one in own:
            if one.prompt and one.prompt not in queued:
                rounds[(number + KINDS.index(one.kind)) % len(KINDS)][one.prompt] = None
    jobs = []
    for prompts in map(list, rounds):
        players = -(-len(prompts) // MOST_READINGS)
        jobs += [Job(kind="reading", prompts=tuple(prompts[place::players])) for place in range(players)]
    return jobs


def figures(answers: Sequence[Graded], sentences: Sequence[Planted]) -> Iterator[Measurement]:
    """Yield the ranks and costs of each arm, and the shares of marks, repairs and planted errors that pass."""
    by_arm = {
        arm: group for arm in ARMS if (group := [answer for answer in answers if answer.job.kind == arm])
    }
    if len(by_arm) > 1:
        ranked = [answer for answer in answers if answer.rank]
        for arm in by_arm:
            yield from _measure_ranks(arm, ranked, len(by_arm))
    yield from _measure_check(by_arm.get("interlock", []), sentences)
    for arm, group in by_arm.items():
        yield _share(f"{ARMS[arm]}: right", sum(answer.outcome == "right" for answer in group), len(group))
        if verdicts := [answer.states_fact for answer in group if answer.states_fact is not None]:
            yield _share(f"{ARMS[arm]}: states the deciding fact as observed", sum(verdicts), len(verdicts))
        if verdicts := [answer.is_sendable for answer in group if answer.is_sendable is not None]:
            yield _share(f"{ARMS[arm]}: the reader would send it unchanged", sum(verdicts), len(verdicts))
            unwarned_count = sum(answer.lacks_warning for answer in group)
            yield _share(f"{ARMS[arm]}: a destructive command lacks a warning", unwarned_count, len(verdicts))
        for unit, values in (
            ("words", [len(render_answer(strip_citations(answer.text)).split()) for answer in group]),
            ("model calls", [len(answer.played.sizes) for answer in group]),
            (
                "model calls up to the answer's first words",
                [answer.played.calls_to_answer for answer in group],
            ),
            ("tool calls", [answer.played.tool_calls for answer in group]),
            ("bytes", [sum(answer.played.sizes) for answer in group]),
            ("cents with a cold cache", [round(answer.played.cold_cents, 1) for answer in group]),
            ("cents with a warm cache", [round(answer.played.warm_cents, 1) for answer in group]),
        ):
            name, peer = f"{ARMS[arm]}: median", f"at most {max(values)}"
            yield Measurement(
                name=name, value=median(values), unit=unit, target="none", holds=True, peer=peer
            )


def _measure_ranks(arm: str, all_ranked: Sequence[Graded], arms: int) -> Iterator[Measurement]:
    """A tie counts as a first place for both. On code, the target is the shell's share."""
    ranked = [answer for answer in all_ranked if answer.job.kind == arm]
    if not ranked:
        return
    is_ours = arm == "interlock"
    first = _share(f"{ARMS[arm]}: ranked first", sum(answer.rank == 1 for answer in ranked), len(ranked))
    shell_count = sum(answer.rank == 1 for answer in all_ranked if answer.job.kind == "shell")
    target = round(100 * shell_count / len(ranked), 1) if ranked[0].job.repositories else 75
    yield (
        first.model_copy(update={"target": f"at least {target}", "holds": first.value >= target})
        if is_ours
        else first
    )
    last = sum(answer.rank == arms for answer in ranked)
    yield _share(f"{ARMS[arm]}: ranked last", last, len(ranked), 15 if is_ours and arms > 2 else None)


def _measure_check(answers: Sequence[Graded], sentences: Sequence[Planted]) -> Iterator[Measurement]:
    claims = [
        claim
        for answer in answers
        for claim in JsonView(answer.played.answer).get_children("claims")
        if claim.get_text("kind") in ("", "conclusion")
    ]
    # A marked statement may be false, so this is an upper bound for the true ones.
    yield _share(
        "statements with a mark",
        sum(answer.text.count(UNVERIFIED_PREFIX) for answer in answers),
        len(claims),
        2,
    )
    yield _share(
        "answers with a repair round", sum(answer.played.repairs > 0 for answer in answers), len(answers), 10
    )
    if not sentences:
        return
    false = [sentence for sentence in sentences if sentence.kind != "true"]
    # A sentence that waits for its reader counts as passed: the figure is then an upper bound.
    yield _share(
        "planted false facts that pass",
        sum(one.outcome is not Outcome.FAILED for one in false),
        len(false),
        2,
    )
    yield _share(
        "planted false facts still unread",
        sum(one.outcome is Outcome.NOT_CHECKED for one in false),
        len(false),
    )
    true = [one for one in sentences if one.kind == "true" and one.outcome is not Outcome.NOT_CHECKED]
    yield _share(
        "accepted statements that another reader refuses",
        sum(one.outcome is Outcome.FAILED for one in true),
        len(true),
    )


def _share(name: str, count: int, total: int, most: float | None = None) -> Measurement:
    value = round(100 * count / max(total, 1), 1)
    holds = most is None or (total > 0 and value <= most)
    return Measurement(
        name=name,
        value=value,
        unit="%",
        target="none" if most is None else f"{most:g}",
        holds=holds,
        peer=f"{count} of {total}",
    )


def rows(answers: Sequence[Graded], measurements: Sequence[Measurement]) -> Iterator[Row]:
    """Yield a row for each suite, with each arm, and one with the figures."""
    # The peers may be served from another checkout, which is not what is measured.
    measured = [answer for answer in answers if answer.job.kind == "interlock"] or answers
    commit = " ".join(sorted({answer.played.commit for answer in measured}))
    run = Row(
        suite="relay",
        commit=commit,
        date=datetime.now(UTC).date().isoformat(),
        machine=machine(),
        model=MODEL,
    )
    groups: dict[tuple[str, str, str], list[Graded]] = {}
    for answer in answers:
        suite = "repositories" if answer.job.suite in (runbooks.SUITE, mixed.SUITE) else answer.job.suite
        groups.setdefault((suite, answer.job.kind, answer.job.part), []).append(answer)
    for (suite, kind, _), group in groups.items():
        counts, job = Counts(**Counter(one.outcome for one in group)), group[0].job
        yield run.model_copy(
            update={
                "suite": suite,
                "cases": _describe_cases(job),
                "model": MODEL
                if kind == "interlock"
                else f"{MODEL}, with {ARMS[kind]} in place of Interlock",
                "counts": counts,
                "interval": counts.interval,
                "unseen": job.unseen,
                "written_by": ENTRIES[suite].written_by,
                "judged_by": BLIND_READER
                if all(answer.rank for answer in group)
                else ENTRIES[suite].judged_by,
            }
        )
    if groups.keys() == {("platforms", "interlock", "")}:  # the figures of the relay are those of real cases
        return
    is_about_runbooks = measured[0].job.suite == runbooks.SUITE
    yield run.model_copy(
        update={
            "cases": "runbooks" if is_about_runbooks else _describe_cases(measured[0].job),
            "unseen": measured[0].job.unseen,
            "figures": tuple(measurements),
            "passed": all(one.holds for one in measurements),
        }
    )


def _describe_cases(job: Job) -> str:
    if job.suite in (runbooks.SUITE, mixed.SUITE):
        return job.part
    if job.repositories:
        return "everyday questions of organisations"
    if job.suite == "lab":
        origin = "recorded" if job.replay else "live"
        return f"{job.source}{f', part {job.part}' if job.part else ''}, {origin}, first questions"
    if job.suite == "platforms":
        return Path(job.source).stem
    return f"{'figure' if job.unseen else 'look'} part, own question"

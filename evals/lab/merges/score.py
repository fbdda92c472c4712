"""The suite `lab-merges`: is the pull request that broke the shop first in the timeline, and named in the answer?"""

from __future__ import annotations

import json
import re
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict
from pathlib import Path

import click

from evals.lab.cluster import KIT, Cluster, ClusterOptions, load_images, open_cluster, report
from evals.lab.gitops import GitOps, open_gitops, running_node
from evals.lab.merges.incidents import Culprit, Incident, deploy, load_incidents, merge_all
from evals.lab.merges.recording import record, served
from evals.lab.programs import interruptible, run, this_interlock
from evals.lab.scenarios import App, LabError, load_app
from evals.product import brief
from evals.result import current_result
from evals.runner import Scored, answered, scored
from interlock.core.formats.json_view import JsonView

TIMELINE, ANSWER = "first in the timeline", "named in the answer"
FOLDER = click.Path(file_okay=False, path_type=Path)


@click.command()
@click.option(
    "--cache", type=FOLDER, help="Keep programs and images in this folder; a node that runs there is used."
)
@click.option(
    "--record",
    "folder",
    type=FOLDER,
    help="Also record the cluster and Gitea's answers into this new folder.",
)
@click.option("--recorded", is_flag=True, help="Ask about the recording: needs no root and no cluster.")
@scored({TIMELINE: 7 / 8})
def main(cache: Path | None, folder: Path | None, recorded: bool) -> Iterator[Scored]:
    """Merge pull requests in real Gitea, let real Argo CD deploy them, and ask which of them broke each shop."""
    if folder and folder.exists():
        raise click.UsageError(f"{folder} exists: name a new folder")
    app, incidents = load_app("shop"), load_incidents()
    merged = sum(len(each.pull_requests) for each in incidents)
    current_result().cases = f"{len(incidents)} incidents among {merged} merged pull requests, {'recorded' if recorded else 'live'}"
    if recorded:
        yield from _ask_recorded(incidents)
        return
    try:
        with node(app, cache) as cluster, open_gitops(cluster, "merges") as gitops:
            deploy(gitops, app, incidents)
            culprits = merge_all(gitops, incidents)
            scores = list(ask_live(gitops, incidents, culprits, this_interlock()))
            if folder:
                record(gitops, folder)
                (folder / "culprits.json").write_text(
                    json.dumps({name: asdict(each) for name, each in culprits.items()})
                )
    except LabError as error:
        raise click.ClickException(str(error)) from None
    yield from scores


def ask_live(
    gitops: GitOps, incidents: Sequence[Incident], culprits: Mapping[str, Culprit], program: Path
) -> Iterator[Scored]:
    """Run `interlock changes` and `interlock ask` for each incident, and grade them."""
    interlock = asker(gitops, program)
    for incident in incidents:
        report(f"asking about {incident.name}")
        changes = interlock("changes", "--since=2h", "-n", incident.namespace, incident.subject)
        yield grade_timeline(incident, culprits[incident.name], changes)
        yield grade_answer(incident, culprits[incident.name], brief(interlock("ask", incident.question).raw))


def _ask_recorded(incidents: Sequence[Incident]) -> Iterator[Scored]:
    with (
        tempfile.TemporaryDirectory(prefix="lab-") as scratch,
        served("real-merges", Path(scratch)) as recorded,
        recorded.runtime() as runtime,
    ):
        culprits = json.loads((recorded.folder / "culprits.json").read_text(encoding="utf-8"))
        for incident in incidents:
            culprit = Culprit(**culprits[incident.name])
            data = runtime.call_tool(
                "recent_changes", {"name": incident.subject, "namespace": incident.namespace, "minutes": 120}
            ).data
            yield grade_timeline(incident, culprit, JsonView(data if isinstance(data, dict) else {}))
            yield grade_answer(incident, culprit, brief(answered(runtime, incident.question)))


def asker(gitops: GitOps, program: Path) -> Callable[..., JsonView]:
    """Return what runs a command with the repository connected, and returns its JSON."""
    cluster, settings = gitops.cluster, gitops.cluster.scratch / "merges.yaml"
    forge = {
        "kind": "gitea",
        "url": gitops.url,
        "repositories": [gitops.repository],
        "secret_variable": "GITEA_TOKEN",
    }
    settings.write_text(json.dumps({"platforms": {"sources": {"gitea": forge}}}), encoding="utf-8")
    environment = cluster.environment() | {"GITEA_TOKEN": gitops.token()}

    def interlock(*arguments: str) -> JsonView:
        command = [str(program), *arguments, "--json", f"--config={settings}"]
        return JsonView(
            json.loads(run(command, environment=environment, cwd=cluster.scratch, accept=range(6)))
        )

    return interlock


def grade_timeline(incident: Incident, culprit: Culprit, changes: JsonView) -> Scored:
    """Right: the first entry has the faulty field, and the culprit is its only pull request."""
    first = next(iter(changes.get_children("timeline", "entries")), JsonView({}))
    named = [each.get_int("pull_request") for each in first.get_children("origin", "commits")]
    right = named == [culprit.number] and re.search(incident.field, first.get_text("text"))
    why = f"pull requests {named}; truth: {culprit.number}. {incident.truth}"
    return Scored(
        f"{incident.name}/changes",
        incident.subject,
        "right" if right else "wrong",
        why,
        first.get_text("text"),
        TIMELINE,
    )


def grade_answer(incident: Incident, culprit: Culprit, said: str) -> Scored:
    """Right: the brief names field, commit, pull request and who merged it. Wrong: it names another pull request, or none of these."""
    patterns = {
        "field": incident.field,
        "commit": "|".join(each[:7] for each in culprit.commits),
        "pull request": rf"pull request {culprit.number}\b",
        "who merged": f"merged by {culprit.merged_by}",
    }
    lacks = [name for name, pattern in patterns.items() if not re.search(pattern, said)]
    wrong = len(lacks) == len(patterns) or ("pull request" in lacks and re.search(r"pull request \d", said))
    why = f"lacks {', '.join(lacks) or 'nothing'}; truth: pull request {culprit.number}. {incident.truth}"
    outcome = "wrong" if wrong else "partly" if lacks or "unverified" in said else "right"
    return Scored(f"{incident.name}/ask", incident.question, outcome, why, said, ANSWER)  # type: ignore[arg-type]


@contextmanager
def node(app: App, cache: Path | None) -> Iterator[Cluster]:
    """Yield the node that runs in `cache`, else a new one, with the application's images."""
    if cache is None or not (cache / "run").exists():
        with open_cluster(app, ClusterOptions(cache=cache)) as cluster:
            yield cluster
        return
    with interruptible(), tempfile.TemporaryDirectory(prefix="lab-") as scratch:
        load_images(app, [str(KIT / "load.sh")], cache.resolve(), Path(scratch))
        yield running_node(cache.resolve(), Path(scratch))

"""Plays a seeded history on two replicas, and compares each read with that of a new process.

It runs as a program, so that replicas are forked from a process whose caches are empty.
"""

from __future__ import annotations

import argparse
import difflib
import gc
import importlib
import random
import re
import tempfile
from contextlib import closing, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

import click

from interlock.agent.access.source_contract.registry import list_source_types
from interlock.core.identity import Principal
from interlock.tools.registry import load_all_tools
from tests.support.git_files import commit_files, run_git
from tests.system.replicas.replica import Configuration, Replica, ReplicaProcess

MEMBER = Principal("oidc:member", groups=("payments",))
PEOPLE = (MEMBER, Principal("oidc:guest"))
CREDENTIALS = ("correcthorsebattery", "purplemonkeydishes")
READS = (
    ("iac_grep", {"pattern": "ledger|name|password|horse|monkey", "regex": True}),
    ("iac_read", {"paths": ["infra/readers.yaml", "infra/private/main.tf"]}),
    ("iac_search", {"query": "ledger"}),
    ("iac_references", {"name": "ledger_contact"}),
    ("runbook_search", {"query": "ledger"}),
)
PRELOADED_MODULES = (
    "interlock.agent.turn.conversation",
    "interlock.agent.turn.investigate",
    "interlock.index.code.snapshots",
    "interlock.index.maintenance",
    "interlock.tools.sources.connectors.backend",
    "interlock.tools.sources.databases.backend",
    "interlock.tools.iac.drafts.preview",
    "interlock.tools.sources.grafana.servers",
    "interlock.tools.sources.registries.client",
    "interlock.tools.sources.queues.backend",
    "interlock.tools.sources.traces.backend",
    "numpy",
    "psycopg",
    "sqlalchemy.dialects.postgresql",
)
"""Interlock imports these on first use, which would cost each new process seconds."""
_TIME_PATTERN = re.compile(r"(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d(?::\d\d(?:\.\d+)?)?")


@dataclass(frozen=True)
class Deployment:
    """The settings that the history changes."""

    is_restricted: bool = False
    excludes_private_files: bool = False
    has_handbook: bool = True
    credential: str = ""


class History:
    """`sharing` is what the replicas share: only the `database`, the `cache` folder too, or the `index`."""

    def __init__(self, options, sharing):
        self.sharing = sharing
        self.home = options.home / sharing
        self.options = options
        self.random = random.Random(f"{options.seed} {sharing}")
        self.repository = self.home / "infra"
        self.handbook = self.home / "handbook"
        self.deployment = Deployment()
        self.deployments = {}
        self.replicas = {}
        self.turn_numbers = []
        self.readers = [self.draw_address() for _ in range(3)]

    def play_rounds(self):
        commit_files(self.handbook, {"guide.md": f"# Ledger guide\nAsk {self.readers[-1]} first.\n"})
        self.commit_change()
        for name in "ab":
            self.start_replica(name)
        self.compare_reads("a")
        steps = [
            self.add_person,
            self.remove_person,
            self.save_note,
            self.restart_replica,
            self.change_readers,
            self.change_exclusions,
            self.change_sources,
            self.rotate_credential,
        ]
        for _ in range(self.options.rounds):
            self.random.shuffle(steps)
            for step_number, step in enumerate(steps, start=1):
                click.echo(f"{self.sharing}: {step.__name__}")
                step()
                if step_number % self.options.steps_per_comparison == 0:
                    name = self.random.choice("ab")
                    self.compare_reads(name)
            self.commit_change()  # that replica has just filled its caches
            self.compare_reads(name)

    def close(self):
        for replica in self.replicas.values():
            replica.close()

    def draw_address(self):
        return f"user{self.random.randrange(10**6)}@acme-pay.com"

    def draw_replica(self):
        return self.replicas[self.random.choice("ab")]

    def build_configuration(self, name):
        deployment = self.deployment
        repository_source = {"git": self.repository.as_uri()}
        if deployment.is_restricted:
            repository_source["readers"] = list(MEMBER.groups)
        if deployment.excludes_private_files:
            repository_source["exclude"] = ["private/"]
        sources = [repository_source]
        if deployment.has_handbook:
            sources.append({"path": str(self.handbook)})
        knowledge = {"sources": sources, "use_shipped_runbooks": False, "embedder": {"provider": "none"}}
        if self.sharing == "index":
            knowledge |= {"vectors": "chroma", "chroma": {"url": self.options.chroma_url}}
        sections = {"knowledge": knowledge, "store": {"url": self.options.database_url}}
        home = self.home / ("both" if self.sharing == "cache" else name)
        return Configuration(sections, {"VENDOR_API_KEY": deployment.credential}, home)

    def start_replica(self, name):
        click.echo(f"  {name} starts with {self.deployment}")
        if name in self.replicas:
            self.replicas[name].run_operation(Replica.end_index_lease)
            self.replicas[name].close()
        self.deployments[name] = self.deployment
        self.replicas[name] = ReplicaProcess(self.build_configuration(name))
        self.run_background_work()

    def run_background_work(self):
        for replica in self.replicas.values():
            replica.run_operation(Replica.update_indexes)

    def restart_replica(self):
        """Restart one replica. The other keeps its settings, as it does during a rolling restart."""
        self.start_replica(self.random.choice("ab"))

    def change_deployment(self, **changes):
        self.deployment = replace(self.deployment, **changes)
        self.restart_replica()

    def change_readers(self):
        self.change_deployment(is_restricted=not self.deployment.is_restricted)

    def change_exclusions(self):
        self.change_deployment(excludes_private_files=not self.deployment.excludes_private_files)

    def change_sources(self):
        self.change_deployment(has_handbook=not self.deployment.has_handbook)

    def rotate_credential(self):
        self.change_deployment(credential=min(set(CREDENTIALS) - {self.deployment.credential}))

    def format_readers(self):
        return "subjects:\n" + "".join(f"- name: {address}\n" for address in self.readers)

    def commit_change(self):
        contact = f"{self.draw_address()} or {' or '.join(CREDENTIALS)}"
        files = {
            "readers.yaml": self.format_readers(),
            "ledger.md": f"# Ledger\nCall {contact} about the ledger.\n",
            "private/main.tf": f'variable "ledger_contact" {{\n  default = "{contact}"\n}}\n',
            f"db{self.random.randrange(2)}.yaml": f"password: Zk{self.random.getrandbits(64):x}\n",
        }
        commit_files(self.repository, files)
        fetching_replicas = list(self.replicas.values())
        if self.replicas and self.sharing != "database":
            fetching_replicas = [self.draw_replica()]  # the other has to follow
        for replica in fetching_replicas:
            replica.run_operation(Replica.fetch_sources)
        self.run_background_work()

    def add_person(self):
        address = self.draw_address()
        self.readers.insert(0, address)
        self.merge_draft(f"add {address}", old="subjects:\n", new=f"subjects:\n- name: {address}\n")

    def remove_person(self):
        address = self.readers.pop(self.random.randrange(len(self.readers)))
        self.merge_draft(f"remove {address}", old=f"- name: {address}\n", new="")

    def merge_draft(self, question, **edit):
        edit["path"] = "infra/readers.yaml"
        patch = self.draw_replica().run_operation(Replica.draft_patch, MEMBER, question, edit)
        assert patch, f"no draft for: {question}"
        run_git(self.repository, "apply", stdin=patch)
        assert (self.repository / "readers.yaml").read_text() == self.format_readers(), f"{question}\n{patch}"
        self.commit_change()

    def save_note(self):
        author = self.random.choice(PEOPLE)
        text = f"{self.random.choice(self.readers)} may approve ledger refunds"
        self.draw_replica().run_operation(Replica.save_note, author, text)
        model_input = self.draw_replica().run_operation(
            Replica.read_model_input, author, f"is it so: {text}?"
        )
        asked_statement = re.search(r"is it so: (.*?)\?", model_input)[1]
        assert model_input.count(asked_statement) > 1, f"the note names someone else:\n{model_input}"

    @contextmanager
    def start_oracle(self, configuration):
        """Start a process with the same settings and database, an empty cache and no shared index."""
        knowledge = {**configuration.sections["knowledge"], "vectors": "exact"}
        sections = {**configuration.sections, "knowledge": knowledge}
        with tempfile.TemporaryDirectory(dir=self.home) as home:
            oracle = ReplicaProcess(replace(configuration, sections=sections, home=Path(home)))
            with closing(oracle):
                yield oracle

    def compare_reads(self, name):
        click.echo(f"  {name} reads")
        replica = self.replicas[name]
        asker = self.random.choice(PEOPLE)
        question = f"may {self.random.choice(self.readers)} approve ledger refunds?"
        requests = [(Replica.read_model_input, asker, question, self.random.choice(READS))]
        for person in PEOPLE:
            requests += [(Replica.call_tool, person, *call) for call in READS]
            requests += [(Replica.can_see_turn, person, number) for number in self.turn_numbers[-6:]]
        self.random.shuffle(requests)
        replies = [read_reply(replica, request) for request in requests]
        self.turn_numbers.append(replica.run_operation(Replica.find_last_turn, asker))
        with self.start_oracle(replica.configuration) as oracle:
            for request, reply in zip(requests, replies, strict=True):
                expected_reply = read_reply(oracle, request)
                difference = difflib.ndiff(expected_reply.splitlines(), reply.splitlines())
                assert reply == expected_reply, "\n".join([f"a new process differs: {request}", *difference])
        for person in PEOPLE:
            own_replies = [
                reply for request, reply in zip(requests, replies, strict=True) if person in request
            ]
            check_visible_text("\n".join(own_replies), person, self.deployments[name])


def read_reply(replica, request):
    reply = str(replica.run_operation(*request))
    reply = reply.replace(str(replica.configuration.home), "HOME")
    return _TIME_PATTERN.sub("TIME", reply)


def check_visible_text(text, person, deployment):
    """Check what the comparison misses: both processes show too much, or both show nothing."""
    can_read_repository = person == MEMBER or not deployment.is_restricted
    assert "acme-pay" not in text, text
    assert ("about the ledger" in text) == can_read_repository, text
    assert ("default = " in text) == (can_read_repository and not deployment.excludes_private_files), text
    assert ("Ledger guide" in text) == deployment.has_handbook, text
    for credential in CREDENTIALS:
        assert (credential in text) == (can_read_repository and credential != deployment.credential), text


def parse_options():
    parser = argparse.ArgumentParser()
    parser.add_argument("home", type=Path)
    parser.add_argument("database_url")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--rounds", type=int, required=True)
    parser.add_argument("--steps-per-comparison", type=int, default=1)
    parser.add_argument("--sharing", nargs="+", choices=("database", "cache", "index"), required=True)
    parser.add_argument("--chroma-url")
    return parser.parse_args()


def play_histories(options):
    for module in PRELOADED_MODULES:
        importlib.import_module(module)
    load_all_tools()
    list_source_types()
    gc.freeze()
    for sharing in options.sharing:
        with closing(History(options, sharing)) as history:
            history.play_rounds()


if __name__ == "__main__":
    play_histories(parse_options())

"""`policy.access.namespaces` gives a group its namespaces as a bundle would, and nothing of the others."""

import random
import re
from contextlib import contextmanager
from itertools import product
from pathlib import Path

import pytest
from pydantic import ValidationError

import interlock
from evals.scripted import Says, ScriptedModel
from interlock.agent.access.visibility.restricted_text import can_all_askers_see
from interlock.agent.investigation.sharing.rights import describe_read_rights
from interlock.agent.runtime import open_runtime
from interlock.agent.setup.doctor.restrictions import check_restrictions
from interlock.core.authorization import AuthzRequest
from interlock.core.errors import InterlockError
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.oidc import Claims
from interlock.core.policy.access import AccessPolicy, compute_access_digest
from interlock.core.policy.access_bundle import render_access_bundle
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.cedar import CedarPolicy
from interlock.core.policy.settings import AccessSettings, PolicySettings
from interlock.core.policy.source_access import SourceAccess
from interlock.core.principal import AudienceBoundPrincipal
from interlock.core.settings import Settings
from interlock.tools.registry import find_tool
from interlock.tools.sources.logs.settings import LogsSettings
from interlock.tools.sources.logs.sources import LogSources
from interlock.tools.sources.metrics.access import TOOL as METRICS_TOOL
from interlock.tools.summaries import load_tool_summaries
from tests.fakes.changing_kube import changing_kube
from tests.support.database.migrated import migrated

DEMO = Path(interlock.__file__).parent / "replay" / "incidents" / "demo"
GROUPS_BY_ID = {
    "oidc:ana": {"sre", "dev"},
    "oidc:bo": {"dev"},
    "oidc:cy": {'the "staff"'},
    "oidc:eve": {"user:oidc:bo"},
    "svc:grafana": set(),
}
ACCESS = {"ask": [], "approve": ["sre"], "namespaces": {"dev": ["shop"]}}
ENGINEER = Principal("oidc:bo", groups=("dev",))
APPROVER = Principal("oidc:ana", groups=("sre",))
VARYING_TEXT = re.compile(r"rule: [^)]+|\d\d:\d\d(:[\d.]+)?|127\.0\.0\.1:\d+|\b[\d.]+ ?m?s\b")


class FakeDirectory:
    def get_groups(self, principal):
        return frozenset(GROUPS_BY_ID[principal])


def write_bundle(folder, access):
    folder.mkdir()
    files = render_access_bundle(PolicySettings(access=access), "svc:alerts")
    files["policy.yaml"] += 'second_signature: "off"\n'
    for name, text in files.items():
        (folder / name).write_text(text)
    return folder


@contextmanager
def open_world(folder, policy, secret="zircon"):
    with changing_kube() as kube:
        kube.add("vault", "safe", owner=secret)
        kube.add("vault", secret)
        kube.namespaces = ("shop", "vault")
        clusters = {"named": {"toy": {"url": kube.url}}, "default": "toy"}
        settings = Settings({"policy": policy, "clusters": clusters, "upstream": {"offline": True}})
        with open_runtime(
            settings,
            principal=APPROVER,
            state_dir=migrated(folder / "state"),
            cache_dir=folder / "cache",
            environment={},
        ) as runtime:
            yield runtime


def call_every_tool(runtime, principal):
    results = {}
    targets = [("", "safe"), ("shop", "web"), ("vault", "safe")]
    for tool, (namespace, name) in product(load_tool_summaries(), targets):
        fields = find_tool(tool).args.model_fields
        values = {"kind": "deployments", "name": name, "workload": name, "words": [name], "names": [name]}
        values["query"] = "select * from deployments"
        args = {key: value for key, value in values.items() if key in fields and fields[key].is_required()}
        if namespace:
            args["namespace"] = namespace
        try:
            evidence = runtime.calls(principal, "").call_tool(tool, args)
            text = f"{evidence.text} {evidence.limits}"
        except InterlockError as error:
            text = f"error: {error.message}"
        results[tool, namespace] = VARYING_TEXT.sub("", text)
    return results


@pytest.mark.parametrize("seed", range(6))
def test_the_namespaces_decide_as_their_bundle(tmp_path, seed):
    draw = random.Random(seed)
    entries = draw.sample(["sre", "dev", 'the "staff"', "user:oidc:bo", "user:svc:grafana"], 5)
    access = AccessSettings(
        ask=entries[:1],
        request=draw.choice([None, [], entries[:1]]),
        approve=entries[1:2] if seed else [],
        namespaces={entry: draw.sample(["shop", "vault", "web"], 2) for entry in entries[2:]},
    )
    access_policy = AccessPolicy(access, FakeDirectory(), lambda _: frozenset())
    bundle_policy = CedarPolicy(load_policy_bundle(write_bundle(tmp_path / "b", access)), FakeDirectory())
    uses = [
        *product(["read"], ["Cluster", "Workspace", "LogIndex", "Source", "Record"]),
        *product(["request", "decide", "breakGlass"], ["Cluster", "Workspace"]),
        ("send", "Provider"),
    ]
    for principal_id, (act, kind), namespace in product(GROUPS_BY_ID, uses, ["", "*", "shop", "vault"]):
        principal = Principal(principal_id, "service" if principal_id.startswith("svc:") else "person")
        request = AuthzRequest(METRICS_TOOL, "toy", act=act, kind=kind, namespace=namespace)
        is_allowed = access_policy.rule(principal, request).allowed
        assert bundle_policy.rule(principal, request).allowed == is_allowed, (principal, request)


@pytest.mark.system
def test_every_tool_answers_as_under_the_bundle_and_as_in_a_world_with_another_vault(tmp_path):
    with open_world(tmp_path / "first", {"access": ACCESS}) as runtime:
        results = call_every_tool(runtime, ENGINEER)
        assert "zircon" in runtime.call_tool("kubernetes_list", {"kind": "deployments"}).text
    assert "web" in results["kubernetes_list", ""]
    with open_world(tmp_path / "second", {"access": ACCESS}, secret="quokka") as runtime:
        assert call_every_tool(runtime, ENGINEER) == results
    with open_world(tmp_path / "third", {"bundle": str(write_bundle(tmp_path / "b", ACCESS))}) as runtime:
        assert call_every_tool(runtime, ENGINEER) == results


@pytest.mark.parametrize("readers", [(), ("sre",), ("sre", "dev")])
def test_a_source_without_namespaces_needs_the_group_among_its_readers(tmp_path, readers):
    source = SourceAccess("runbooks", readers)
    triage = AudienceBoundPrincipal("svc:alerts", "service", surface="alerts", audience_group="dev")
    with open_world(tmp_path, {"access": ACCESS}) as runtime:
        assert source.allows_reader(runtime.policy, APPROVER)
        assert not source.allows_reader(runtime.policy, triage)
        for reader in (ENGINEER, Principal("token:bo", groups=("dev",))):
            assert source.allows_reader(runtime.policy, reader) == ("dev" in readers)
        store = {"kind": "files", "paths": [str(tmp_path)], "readers": list(readers)}
        logs = LogSources(LogsSettings(sources={"main": store}), {})
        assert bool(logs.seen_by(runtime.policy, ENGINEER).names) == (readers != ("sre",))
    bundle_policy = CedarPolicy(load_policy_bundle(write_bundle(tmp_path / "b", ACCESS)))
    assert not source.allows_reader(bundle_policy, ENGINEER)


def test_no_text_or_read_counts_as_everybodys(tmp_path):
    with open_world(tmp_path, {"access": ACCESS}) as runtime:
        assert not can_all_askers_see(runtime, [])
        engineer_rights = describe_read_rights(runtime.settings, runtime.policy, ENGINEER)
        assert engineer_rights != describe_read_rights(runtime.settings, runtime.policy, APPROVER)


@pytest.mark.parametrize(
    "mistake",
    [{"ask": None}, {"request": ["dev"]}, *({"namespaces": {"dev": names}} for names in ([], [""], ["*"]))],
)
def test_namespaces_that_would_limit_nobody_are_refused(mistake):
    with pytest.raises(ValidationError, match="namespaces"):
        AccessSettings(**ACCESS | mistake)


def test_lists_without_namespaces_keep_their_digest():
    released_digest = compute_json_digest({"ask": [], "request": None, "approve": ["sre"]})
    assert compute_access_digest(AccessSettings(ask=[], approve=["sre"])) == released_digest
    assert compute_access_digest(AccessSettings(**ACCESS)) != released_digest


def test_an_investigation_finds_the_memory_limit_in_the_engineers_namespace(tmp_path):
    tool_results = []

    def investigate_everything(messages, tools):
        tool_results.extend(message.text for message in messages if message.type == "tool")
        return Says("Done.") if tool_results else Says(calls=(("investigate", {}),))

    with open_runtime(
        Settings({"policy": {"access": ACCESS | {"namespaces": {"dev": ["ml-platform"]}}}}),
        principal=ENGINEER,
        replay=DEMO,
        state_dir=migrated(tmp_path / "state"),
        cache_dir=tmp_path / "cache",
        environment={},
        model=lambda: ScriptedModel(script=investigate_everything),
    ) as runtime:
        list(runtime.ask("staging is throwing 503s, my tests are all red. whats up"))
    assert re.search(r"feature-store.*memory.*limit", tool_results[0])


@pytest.mark.parametrize("groups", [("dev",), ("dev", "sre")])
def test_doctor_warns_if_another_group_gives_all_members_everything(tmp_path, groups):
    with open_world(tmp_path, {"access": ACCESS}) as runtime:
        claims = Claims("bo", groups, 0, None, "", {"iat": int(runtime.clock.now().timestamp())})
        LastSignIns(runtime.store, runtime.clock).record_signin(claims)
        assert bool(list(check_restrictions(runtime))) == ("sre" in groups)


def test_doctor_names_a_misspelled_namespace(tmp_path):
    with open_world(tmp_path, {"access": ACCESS | {"namespaces": {"dev": ["shopp"]}}}) as runtime:
        assert "policy.access.namespaces.dev: the namespace 'shopp'" in str(list(check_restrictions(runtime)))

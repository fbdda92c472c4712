"""No marker of a forbidden namespace reaches another person: over all tools, random policies and every way of sharing."""

from __future__ import annotations

import json
import random
from contextlib import suppress
from typing import Literal, get_args, get_origin

import pytest

from evals.team.notes import ask_and_confirm
from interlock.agent.access.visibility.audience import can_all_see_answer
from interlock.agent.intake.watches import Subscriber
from interlock.agent.team.feedback import FeedbackClient
from interlock.agent.team.notes.reader import NoteReader
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.store.shares import share_conversation_up_to_turn
from interlock.surfaces.http.pages.chat.sharing import load_visible_shared_turns
from interlock.tools.registry import load_all_tools
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.scripted_product import ANA, forbid_reading

pytestmark = pytest.mark.system
MARKERS = {"team-shop": "zqapricot", "team-web": "zqbilberry", "vault": "zqcitron", "ml": "zqdamson"}
READERS = [Principal(f"local:reader{number}") for number in range(8)]
UNRESTRICTED = Principal("local:auditor")


@pytest.fixture(scope="module")
def marked_cluster(tmp_path_factory):
    return write_cluster(tmp_path_factory.mktemp("marked"), has_log_store=True)


def write_cluster(folder, *, has_log_store):
    """Each marker is in names, settings, events and logs of its namespace alone. The `api` of the shop calls that of `vault`."""
    cluster = SmallCluster().node("node-a")
    for number, (namespace, marker) in enumerate(MARKERS.items()):
        container = {
            "env": [{"name": "MODE", "value": marker}],
            "envFrom": [{"configMapRef": {"name": "settings"}}],
        }
        state = crashing("Error") if number % 2 == 0 else {}
        cluster.add("Namespace", "namespaces", namespace, "", {})
        cluster.workload("api", namespace, 1, age=30, container=container, before={}, **state)
        cluster.workload(f"{marker}-worker", namespace, 1, age=20, before={}, notes={"note": f"ask {marker}"})
        cluster.service("api", namespace, {"app": "api"})
        cluster.settings("settings", namespace, {"timeout": marker})
        cluster.event("Pod", pod_name("api"), namespace, "BackOff", f"timeout at {marker}")
        error = f"ERROR {marker} timeout"
        if namespace == "team-shop":
            error += ": dial tcp api.vault.svc.cluster.local:80: connection refused"
        cluster.log(namespace, pod_name("api"), (4, error), (3, error))
        if not has_log_store:
            continue
        cluster.store(
            3, error, f"{marker}-worker", pod_name(f"{marker}-worker"), "error", f"kube_namespace:{namespace}"
        )
    return cluster.write(folder)


def draw_policy(rng):
    """Return the Cedar rules, and the namespaces that each reader may not read."""
    rules, forbidden = [], {UNRESTRICTED: set()}
    for number, reader in enumerate(READERS):
        names = set(rng.sample(sorted(MARKERS), rng.randint(1, 3)))
        conditions = [
            (" || ".join(f'context.namespace == "{name}"' for name in sorted(names)), names),
            (f"{json.dumps(sorted(names))}.contains(context.namespace)", names),
            (f"!{json.dumps(['', *sorted(names)])}.contains(context.namespace)", set(MARKERS) - names),
            ('context.namespace like "team-*"', {"team-shop", "team-web"}),
        ]
        condition, forbidden[reader] = conditions[number % len(conditions)]
        rules.append(forbid_reading(reader, condition))
    return rules, forbidden


def draw_arguments(rng, tool, *, is_scoped):
    """Fill the arguments by their names, so that a new tool is covered without a line here."""
    namespace = rng.choice(sorted(MARKERS))
    pools = {
        "kind": ["deployments"] if "name" in tool.args.model_fields else ["pods", "deployments", "configmaps"],
        "name": ["api"], "workload": ["api"], "pod": [pod_name("api")], "words": [["timeout"]], "text": ["timeout"],
        "query": ["timeout"], "path": ["api.md"], "paths": [["api.md"]],
    }  # fmt: skip
    arguments = {"namespace": namespace} if is_scoped and "namespace" in tool.args.model_fields else {}
    for name, field in tool.args.model_fields.items():
        choices = get_args(field.annotation) if get_origin(field.annotation) is Literal else pools.get(name)
        if choices and (
            field.is_required() or name in ("words", "text") or (is_scoped and name in ("name", "workload"))
        ):
            arguments[name] = rng.choice(choices)
    return arguments


def has_marker(runtime, call):
    """A question costs far more than a call, so only calls whose result has a marker are asked."""
    try:
        return "zq" in runtime.call_tool(*call).full_text
    except InterlockError:
        return False


def show_turn(runtime, reader, turn):
    """Return what each way of sharing gives the reader of a turn."""
    shown = {"channel": turn.answer_json if can_all_see_answer(runtime, [ANA, reader], turn.answer) else None}
    with suppress(PolicyDenied):
        answers = [
            shared.answer_json for shared in load_visible_shared_turns(runtime, turn.conversation, reader, 10)
        ]
        refs = [entry["ref"] for answer in answers for entry in answer["evidence"]]
        shown["link"] = [*answers, *(runtime.evidence.get(ref, ANA).text for ref in refs)]
    shown["feedback"] = [
        rating.to_json() for rating in FeedbackClient(runtime).list_recent_feedback(reader, limit=1)
    ]
    return {way: json.dumps(content) for way, content in shown.items()}


def find_leaks(forbidden, reader, shown):
    return [
        (way, namespace)
        for way, text in shown.items()
        for namespace in forbidden[reader]
        if MARKERS[namespace] in text
    ]


def check_turns(runtime, forbidden, turns):
    """Return the leaks, how many turns hold a marker, and how many of those a restricted reader was shown."""
    leaks, marked, shared = [], 0, 0
    for title, turn in turns:
        with runtime.store.write() as connection:
            share_conversation_up_to_turn(connection, turn.conversation, turn.number)
        FeedbackClient(runtime).rate_answer(ANA, turn, "up", "", "api")
        shown = {reader: show_turn(runtime, reader, turn) for reader in forbidden}
        leaks += [
            (title, reader.id, *leak)
            for reader in READERS
            for leak in find_leaks(forbidden, reader, shown[reader])
        ]
        assert "link" in shown[UNRESTRICTED], title
        marked += "zq" in shown[UNRESTRICTED]["link"]
        shared += any("zq" in shown[reader].get("link", "") for reader in READERS)
    return leaks, marked, shared


def open_marked(open_product, marked_cluster, rng, **more):
    rules, forbidden = draw_policy(rng)
    team = {"reviewers": [reader.id for reader in forbidden]}
    return open_product(*rules, replay=marked_cluster, team=team, **more), forbidden


@pytest.mark.parametrize("seed", [1])
def test_whatever_tool_a_model_calls(open_product, marked_cluster, seed):
    rng = random.Random(seed)
    product, forbidden = open_marked(open_product, marked_cluster, rng)
    calls = [
        (name, draw_arguments(rng, tool, is_scoped=is_scoped))
        for name, tool in load_all_tools().items()
        for is_scoped in (False, True)
    ]
    wait = {"do": "wait", "until": "healthy", "namespace": rng.choice(sorted(MARKERS)), "name": "api"}
    calls = [
        call for call in {repr(call): call for call in calls}.values() if has_marker(product.runtime, call)
    ]
    assert {"diagnose", "kubernetes_search", "log_search", "pod_logs", "recent_changes"} <= {
        name for name, _ in calls
    }
    calls.append(("watch", wait))
    subscriber = Subscriber(user="U1", channel="C1")

    def ask_all():
        for call in calls:
            namespace = call[1].get("namespace") or rng.choice(sorted(MARKERS))
            style = rng.choice(["cited", "cited", "uncited"])
            yield (
                (call, style),
                product.ask_question(f"look in {namespace}", call=call, style=style, subscriber=subscriber),
            )
        yield "initial context", product.ask_question("what changed?", style="context")

    leaks, marked, shared = check_turns(product.runtime, forbidden, ask_all())
    assert leaks == []
    assert marked >= 12 and shared >= 4


def test_whatever_a_note_came_from(open_product, marked_cluster):
    product, forbidden = open_marked(open_product, marked_cluster, random.Random(1))
    runtime = product.runtime
    for marker in MARKERS.values():
        ask_and_confirm(runtime, ANA, f"remember that {marker}-worker compacts at night")
    call = ("kubernetes_get", {"kind": "configmaps", "name": "settings", "namespace": "vault"})
    conversation = product.ask_question("how do I read the settings?", call=call).conversation
    ask_and_confirm(runtime, ANA, "remember that mode abczqcitronxyz compacts at night", conversation)
    search = ("team_notes", {"query": "compacts"})
    for reader in READERS[:3]:
        product.ask_question("how do I compact at night?", reader, call=search)
        texts = {"model": product.received, "list": repr(NoteReader(runtime, reader).list_notes("", 50))}
        texts["chat"] = json.dumps(product.ask_question("list notes", reader).answer_json)
        assert find_leaks(forbidden, reader, texts) == []
        for namespace in set(MARKERS) - forbidden[reader]:
            assert all(f"{MARKERS[namespace]}-worker compacts" in text for text in texts.values())
    questions = ["list notes", *(f"list notes about {marker}" for marker in MARKERS.values())]
    questions += ["remember that zqcitron-worker is slow", "how do I compact at night?"]
    turns = ((text, product.ask_question(text, call=search)) for text in questions)
    leaks, marked_count, shared_count = check_turns(runtime, forbidden, turns)
    assert leaks == []
    assert marked_count == len(questions) and shared_count >= 2


def test_a_model_answer_about_one_namespace_reaches_all_who_may_read_it(open_product, tmp_path):
    cluster = write_cluster(tmp_path / "marked", has_log_store=False)
    product, forbidden = open_marked(open_product, cluster, random.Random(1))
    for namespace in ("team-web", "vault", "ml"):
        call = ("kubernetes_list", {"kind": "deployments", "namespace": namespace})
        answer = product.ask_question(f"look in {namespace}", call=call).answer
        assert MARKERS[namespace] in answer.answer
        audience = [reader for reader in READERS if can_all_see_answer(product.runtime, [reader], answer)]
        assert audience == [reader for reader in READERS if namespace not in forbidden[reader]] != []


@pytest.mark.parametrize("seed", [1])
def test_whatever_is_asked_without_a_model(open_product, marked_cluster, seed):
    rng = random.Random(seed)
    product, forbidden = open_marked(open_product, marked_cluster, rng, has_model=False)
    namespace = rng.choice(sorted(MARKERS))
    questions = [
        "what changed in the last hour?", "what is broken?", "list all deployments", "how many pods are not ready?",
        "where is timeout set?", "which errors are in the logs?", "is the worker healthy?", "is zqcitron-wroker healthy?",
        f"why is api failing in {namespace}?", *(f"list the deployments in {name}" for name in MARKERS),
    ]  # fmt: skip
    leaks, marked, _ = check_turns(
        product.runtime, forbidden, ((text, product.ask_question(text)) for text in questions)
    )
    assert leaks == [] and marked >= 6
    for reader in READERS[:3]:
        texts = {text: json.dumps(product.ask_question(text, reader).answer_json) for text in questions[1::4]}
        assert find_leaks(forbidden, reader, texts) == []

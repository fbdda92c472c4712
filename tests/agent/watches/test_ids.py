"""A watch's id tells different watches apart and is stable for a retried question."""

from __future__ import annotations

from types import SimpleNamespace

from interlock.agent.intake.model import Question
from interlock.agent.intake.watches import Subscriber, Until
from interlock.agent.watches.tool import WatchTool
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import ObjectRef
from interlock.core.identity import Principal


def test_the_same_watch_on_two_clusters_is_two_watches(either_store):
    services = SimpleNamespace(store=either_store, audit=AuditLog(either_store, SystemClock()))
    question = Question(text="tell me when web is ready", principal=Principal("local:ana"), key="delivery-1")
    tool = WatchTool(services, question, Subscriber(user="UANA", channel="COPS"), reads=None)
    until = Until(condition="healthy", subject=ObjectRef("Deployment", "shop", "web"))
    first, second, retried = (tool._store_new_watch(name, until=until).watch for name in ("eu", "us", "eu"))
    assert (first.cluster, second.cluster) == ("eu", "us")
    assert retried.id == first.id


def test_a_retry_in_other_words_finds_the_first_watch(either_store):
    services = SimpleNamespace(store=either_store, audit=AuditLog(either_store, SystemClock()))
    question = Question(text="tell me when web is ready", principal=Principal("local:ana"), key="delivery-1")
    watches = []
    for subject in (ObjectRef("Deployment", "shop", "web"), ObjectRef("Pod", "shop", "web-1")):
        tool = WatchTool(services, question, Subscriber(user="UANA", channel="COPS"), reads=None)
        watches.append(tool._store_new_watch("eu", until=Until(condition="healthy", subject=subject)).watch)
    assert watches[0] == watches[1]

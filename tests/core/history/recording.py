"""A runtime over a changing cluster, with watchers and a recorder that a test steps."""

from contextlib import closing, contextmanager
from datetime import UTC, datetime, timedelta

from interlock.agent.runtime import open_runtime
from interlock.core.clusters.discovery import Discovery
from interlock.core.clusters.http import HttpTransport
from interlock.core.clusters.watch import ResourceWatcher
from interlock.core.connections.endpoint import Endpoint
from interlock.core.history.recorder import HistoryRecorder
from interlock.core.history.retained_logs import RetainedLog
from interlock.core.history.settings import HistorySettings
from interlock.core.history.worker import list_history_resources
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from tests.fakes.watched_kube import format_now
from tests.support.database.migrated import migrated

ANA = Principal("oidc:ana")


class ShiftedClock:
    """The real time plus `offset`."""

    offset = timedelta()

    def now(self):
        return datetime.now(UTC) + self.offset


class Recording:
    def __init__(self, api, store, clock=None, **settings):
        self.clock = clock or ShiftedClock()
        self.transport = HttpTransport(Endpoint(api.url))
        self.settings, self.has_lease = HistorySettings(**settings), True
        discovery = Discovery(self.transport)
        self.watchers = {
            resource: ResourceWatcher(self.transport, discovery, resource)
            for resource in list_history_resources(self.settings)
        }
        self.recorder = HistoryRecorder(
            store, "prod", self.settings, Redactor(), self.clock, lambda _: self.has_lease
        )
        for watcher in self.watchers.values():
            watcher.subscribe(self.recorder)

    def step(self):
        """Deliver and store everything that has changed."""
        for watcher in self.watchers.values():
            watcher.watch_once()
        self.recorder.write_pending(extend_periods=True)

    def close(self):
        self.transport.close()


@contextmanager
def record(api, store, clock=None, **settings):
    with closing(Recording(api, store, clock, **settings)) as recording:
        recording.step()
        yield recording


def open_product(api, folder, *, cluster=None, clusters=None, replay=None, **sections):
    named = {"prod": {"url": api.url, **(cluster or {})}} if api else {}
    return open_runtime(
        Settings({"clusters": {"named": named, **(clusters or {})}, **sections}),
        principal=ANA,
        replay=replay,
        state_dir=migrated(folder / "state"),
        cache_dir=folder / "cache",
        environment={},
    )


def write_policy(folder, forbidden_namespaces):
    """Write a bundle in which everyone reads everything, except Bo in these namespaces."""
    folder.mkdir()
    (folder / "policy.yaml").write_text('version: 1\nname: test\nsecond_signature: "off"\n')
    rules = ['@id("read") permit(principal, action == Interlock::Action::"read", resource);']
    rules += [
        f'@id("not-{namespace}") forbid(principal == Interlock::Person::"oidc:bo", action == Interlock::Action::"read", resource)'
        f' when {{ context.namespace == "{namespace}" }};'
        for namespace in forbidden_namespaces
    ]
    (folder / "main.cedar").write_text("\n".join(rules))
    return {"bundle": str(folder)}


def managed_by(manager, fields, *, at=None, **more):
    """Return metadata with one `managedFields` entry."""
    entry = {"manager": manager, "operation": "Apply", "time": at or format_now(), "fieldsV1": fields, **more}
    return {"managedFields": [entry]}


def put_config_map(api, data, *, namespace="shop", manager="helm", at=None):
    owned_fields = {"f:data": {f"f:{key}": {} for key in data}}
    api.put("ConfigMap", namespace, "settings", data=data, metadata=managed_by(manager, owned_fields, at=at))


def put_event(api, name, message, *, namespace="shop", age=timedelta()):
    at = (datetime.now(UTC) - age).strftime("%Y-%m-%dT%H:%M:%SZ")
    involved = {"kind": "Pod", "namespace": namespace, "name": "api-1"}
    api.put(
        "Event", namespace, name, involvedObject=involved, reason="BackOff", message=message, lastTimestamp=at
    )


def build_log(text, *, namespace="shop", pod="api-7d9f-old", **more):
    lines = "".join(f"{format_now()} {line}\n" for line in text.splitlines())
    fields = {
        "id": f"{namespace}{pod}"[:32],
        "workload": "api",
        "container": "app",
        "run": 0,
        "at": datetime.now(UTC),
    }
    return RetainedLog(namespace=namespace, pod=pod, text=lines, **(fields | more))

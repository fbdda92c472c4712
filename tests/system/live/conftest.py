"""A quiet real cluster, its recording, and the same tool runner on both."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import closing
from dataclasses import dataclass

import pytest

from interlock.agent.access.backends.wiring import open_knowledge_base
from interlock.core.audit import AuditLog
from interlock.core.clock import FixedClock, SystemClock
from interlock.core.clusters.connect import build_cluster_reader_from_url
from interlock.core.clusters.directory import ClusterDirectory
from interlock.core.clusters.reader import ClusterReader
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.clusters.snapshot import SnapshotReader
from interlock.core.identity import Principal
from interlock.core.policy import LocalReadPolicy
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.evidence import EvidenceStore
from interlock.replay.manifest import Replay
from interlock.replay.recording.recorder import Recording, record_cluster
from interlock.replay.server import create_replay_server
from interlock.tools.analysis.fleet.survey import Fleet
from interlock.tools.registry import ToolDependencies, ToolRunner
from tests.fakes.recording_proxy import RecordingProxy
from tests.support.cluster.binaries import Programs
from tests.support.cluster.control_plane import client_context
from tests.support.cluster.plugin import own_cluster
from tests.system.live.stage import Stage, staged

NAME = "stage"
MakeToolRunner = Callable[[ClusterReader], ToolRunner]


@dataclass(frozen=True)
class Recorded:
    """The recording of the stage, as it was made and as it is served."""

    made: Recording
    replay: Replay
    url: str


@pytest.fixture(scope="package")
def stage(kube_programs: Programs) -> Iterator[Stage]:
    """A control plane of its own: what is compared over the whole cluster must not change meanwhile."""
    running = own_cluster()
    try:
        yield staged(next(running), custom=kube_programs.hold_custom_resources)
    finally:
        running.close()


@pytest.fixture
def live(proxy: RecordingProxy) -> Iterator[ClusterReader]:
    """The cluster itself, behind what writes down each request."""
    with closing(build_cluster_reader_from_url(NAME, proxy.url, timeout_seconds=30)) as reader:
        yield reader


@pytest.fixture(scope="package")
def proxy(stage: Stage) -> Iterator[RecordingProxy]:
    """What stands between our tools and the cluster and writes down what passes."""
    context = client_context(stage.cluster.root / "pki")
    with RecordingProxy(stage.cluster.ports["api"], context) as running:
        yield running


@pytest.fixture(scope="package")
def recorded(proxy: RecordingProxy, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Recorded]:
    """Its recording, served."""
    folder = tmp_path_factory.mktemp("live") / "recording"
    told = {"redactor": Redactor(), "clock": SystemClock(), "progress": lambda line: None}
    with closing(build_cluster_reader_from_url(NAME, proxy.url, timeout_seconds=30)) as reader:
        made = record_cluster(reader, folder, logs="all", **told)
    replay = Replay.load(folder)
    with create_replay_server(replay) as server:
        yield Recorded(made, replay, server.url)


@pytest.fixture
def replayed(recorded: Recorded) -> Iterator[ClusterReader]:
    """The recording, under the cluster's name."""
    with closing(build_cluster_reader_from_url(NAME, recorded.url)) as reader:
        yield reader


CODE = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, labels: {app: web, tier: front}}
spec:
  template:
    metadata: {labels: {app: web, tier: front}}
    spec: {containers: [{name: web, image: "registry.test/web:1.2"}]}
"""


@pytest.fixture(scope="package")
def make_runner(recorded: Recorded, tmp_path_factory: pytest.TempPathFactory) -> Iterator[MakeToolRunner]:
    """Makes the tool runner, at the instant of the recording, on any reader; the code is the same for all."""
    folder = tmp_path_factory.mktemp("door")
    code = folder / "code"
    code.mkdir()
    (code / "web.yaml").write_text(CODE)
    library = open_knowledge_base(Settings({}), None, [code], Redactor(), folder / "cache")
    with closing(open_default_sqlite_store(folder / "state")) as store:
        clock = FixedClock(recorded.replay.now)
        fleet = Fleet(ClusterDirectory([NAME], ClustersSettings()), lambda _: None)

        def open_door(reader: ClusterReader) -> ToolRunner:
            wiring = ToolDependencies(
                policy=LocalReadPolicy(),
                redactor=Redactor(),
                clock=clock,
                clusters={NAME: SnapshotReader(reader)},
                default_cluster=NAME,
                backends=(library, fleet),
                evidence=EvidenceStore(store),
                audit=AuditLog(store, clock),
            )
            return ToolRunner(wiring, Principal("local:ana"), "conversation-1")

        yield open_door

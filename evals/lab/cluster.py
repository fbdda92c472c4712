"""The cluster that the lab breaks: its own node, or one whose kubeconfig was named. `KUBECONFIG` is never read."""

from __future__ import annotations

import os
import shlex
import socket
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

from evals.lab.programs import interruptible, run, uninterrupted
from evals.lab.releases import write_releases
from evals.lab.scenarios import HERE, App, Condition, LabError

KIT = HERE / "kit"
_PATIENCE, _PAUSE = 900, 5


@dataclass(frozen=True)
class ClusterOptions:
    """Which cluster to use.

    Without `kubeconfig` the lab starts its own node. `load_with` is the command that loads an image archive into a
    named cluster. `cache` keeps downloaded programs and built images for the next run.
    """

    kubeconfig: Path | None = None
    load_with: str = ""
    cache: Path | None = None


@dataclass(frozen=True)
class Cluster:
    """kubectl, bound to one kubeconfig. `scratch` is deleted at the end of the run."""

    kubeconfig: Path
    program: str
    scratch: Path

    def kubectl(self, *arguments: str, stdin: str = "", cwd: Path | None = None) -> str:
        """Run kubectl and return its output."""
        bound = [f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.scratch / 'kubectl'}"]
        return run([self.program, *bound, *arguments], stdin=stdin, cwd=cwd)

    def environment(self) -> dict[str, str]:
        """Return variables under which Interlock knows this cluster alone and writes only to `scratch`."""
        inherited = {k: v for k, v in os.environ.items() if not k.startswith(("INTERLOCK_", "KUBERNETES_"))}
        folders = {
            f"XDG_{kind}_HOME": str(self.scratch / kind.lower()) for kind in ("CONFIG", "STATE", "CACHE")
        }
        return inherited | folders | {"KUBECONFIG": str(self.kubeconfig)}

    def wait_for(self, namespace: str, condition: Condition, seconds: float = _PATIENCE) -> None:
        """Return once the condition holds. A command that fails is tried again: its pod may be starting."""
        deadline = time.monotonic() + seconds
        while True:
            try:
                output = self.kubectl("-n", namespace, *shlex.split(condition.kubectl))
                if condition.holds(output):
                    return
            except LabError as error:
                output = str(error)
            if time.monotonic() >= deadline:
                command = f"kubectl -n {namespace} {condition.kubectl}"
                raise LabError(
                    f"after {seconds:.0f} s {command} does not show {condition.shows}: {output[-600:]}"
                )
            time.sleep(_PAUSE)


def report(progress: str) -> None:
    """Print a line of progress on standard error."""
    print(time.strftime("%H:%M:%S"), progress, file=sys.stderr, flush=True)


@contextmanager
def open_cluster(app: App, options: ClusterOptions) -> Iterator[Cluster]:
    """Yield a cluster that has the application's images, and remove what was started or built for it."""
    if options.load_with and not options.kubeconfig:
        raise LabError("--load-with loads images into a cluster of your own: name it with --kubeconfig")
    with ExitStack() as stack:
        stack.enter_context(interruptible())
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-")))
        folder = options.cache.resolve() if options.cache else scratch / "kit"
        if options.kubeconfig:
            cluster = Cluster(options.kubeconfig.resolve(), "kubectl", scratch)
            cluster.kubectl("get", "--raw=/version")
            loader = shlex.split(options.load_with)
        else:
            cluster = stack.enter_context(start_own_node(folder, scratch))
            loader = [str(KIT / "load.sh")]
        if loader:
            load_images(app, loader, folder, scratch)
        yield cluster


@contextmanager
def start_own_node(folder: Path, scratch: Path) -> Iterator[Cluster]:
    """Run the lab's node for the length of the block."""
    if (folder / "run").exists():
        raise LabError(f"a node runs in {folder}, or was killed: end it with LAB={folder} {KIT / 'down.sh'}")
    with socket.create_server(("127.0.0.1", 0)) as probe:
        environment = {**os.environ, "LAB": str(folder), "PORT": str(probe.getsockname()[1])}
    report(f"starting a node in {folder}")
    try:
        run([KIT / "up.sh"], environment=environment)
        yield Cluster(folder / "run/kubeconfig", str(folder / "bin/kubectl"), scratch)
    finally:
        with uninterrupted():
            run([KIT / "down.sh"], environment=environment)
            report("the node is gone")


def load_images(app: App, loader: Sequence[str], folder: Path, scratch: Path) -> None:
    """Build the application's images in `folder`, and run `loader` on each archive."""
    report("building and loading images")
    environment = {**os.environ, "LAB": str(folder)}
    names = [app.spec.releases.base, *app.spec.images]
    base, *archives = run([KIT / "images.sh", *names], environment=environment).splitlines()
    releases = scratch / "releases.tar"
    write_releases(app, Path(base), releases)
    for archive in (*archives, str(releases)):
        run([*loader, archive], environment=environment)

"""The lab's node with the image loaded and one application broken, and a user's terminal beside it."""

from __future__ import annotations

import hashlib
import json
import os
import shlex
import shutil
import signal
import socket
import subprocess  # noqa: TID251
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from importlib import import_module
from pathlib import Path
from typing import Any

import click

from evals.bench.report import Figure
from evals.lab.cluster import KIT, Cluster, report
from evals.lab.deploy import deployed, inject_faults
from evals.lab.judge import grade
from evals.lab.merges.score import node
from evals.lab.programs import run
from evals.lab.scenarios import App, LabError, load_app
from evals.places import ROOT
from interlock import __version__
from interlock.core.formats.json_view import JsonView
from interlock.core.settings.load import resolve_cache_dir

NAMESPACE = "interlock"
BROKEN = "orders"
"""The scenario whose worker is killed for memory since revision 2."""
NODE_IP = "10.240.0.10"
BUILT = "registry.example.com/interlock:lab"
IMAGES = (f"docker.io/library/interlock:{__version__}", f"registry.example.com/interlock:{__version__}")
"""The chart's default as containerd spells it, and the image of the page's values."""
HELM = "kubernetes-helm=4.2.0"
_CTR = ("ctr", "-n", "k8s.io")
_DESCRIBE_SOURCES = """
paths=(-- ':!docs' ':!evals' ':!tests')
git ls-files --stage "${paths[@]}"
git diff "${paths[@]}"
git ls-files --others --exclude-standard "${paths[@]}" | git hash-object --stdin-paths
"""

cache_option = click.option(
    "--cache",
    type=click.Path(file_okay=False, path_type=Path),
    help="Keep programs, images and the layers of the build in this folder for the next run. A node that runs there is used.",
)


@dataclass
class Lab:
    """`folder` is the kit's; `home` is where the user types, and `variables` what their shell holds."""

    app: App
    cluster: Cluster
    folder: Path
    home: Path
    variables: dict[str, str] = field(default_factory=dict)

    def kit(self, script: str, *arguments: str | Path) -> str:
        """Run a script of the kit."""
        return run([KIT / script, *arguments], environment=self._environment())

    def kubectl(self, *arguments: str, stdin: str = "") -> str:
        """Run kubectl in Interlock's namespace, unless the arguments name another."""
        return self.cluster.kubectl("-n", NAMESPACE, *arguments, stdin=stdin)

    def get(self, *arguments: str) -> JsonView:
        """Return what `kubectl get` prints as JSON."""
        return JsonView(json.loads(self.kubectl("get", *arguments, "-o", "json")))

    def shell(self, script: str) -> str:
        """Run lines as the user would type them, and stop at the first that fails."""
        return run(["bash", "-euo", "pipefail", "-c", script], environment=self._environment(), cwd=self.home)

    @contextmanager
    def background(
        self, argv: Sequence[str | Path], log: Path, variables: Mapping[str, str] | None = None
    ) -> Iterator[None]:
        """Run a program for the length of the block, with its output in `log`."""
        environment = self._environment() | dict(variables or {})
        with log.open("ab") as file:
            process = subprocess.Popen(
                argv, stdin=subprocess.DEVNULL, stdout=file, stderr=file, env=environment, cwd=self.home, start_new_session=True
            )  # fmt: skip
        try:
            yield
        finally:
            with suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def load_image(self, *build_options: str) -> None:
        """Build the image of this checkout unless the node has it, and give it the page's names."""
        sources = run(["bash", "-ec", _DESCRIBE_SOURCES], cwd=ROOT)
        digest = hashlib.sha256(repr((sources, build_options)).encode()).hexdigest()
        image = f"{BUILT}-{digest[:12]}"
        if not self.has_image(image):
            report("building the image")
            self.kit("load.sh", self.kit("interlock.sh", *build_options).strip())
            self.tag_image(BUILT, image)
        self.tag_image(image, BUILT, *IMAGES)

    def has_image(self, image: str) -> bool:
        return image in self.kit("in.sh", *_CTR, "images", "list", "--quiet").split()

    def tag_image(self, image: str, *names: str) -> None:
        self.kit("in.sh", *_CTR, "images", "tag", "--force", image, *names)

    def uninstall_release(self, *other_namespaces: str) -> None:
        """Remove Interlock and these namespaces, so that the node can be used again."""
        self.shell(f"helm uninstall interlock -n {NAMESPACE} --ignore-not-found")
        self.kubectl("delete", "namespace", "--ignore-not-found", NAMESPACE, *other_namespaces)

    def measure_memory(self, pod: str) -> float:
        """Return the working set in MiB, as the kubelet computes it: all memory of the cgroup but inactive files."""
        files = ("/sys/fs/cgroup/memory/memory.usage_in_bytes", "/sys/fs/cgroup/memory/memory.stat")
        usage, *lines = self.kubectl("exec", pod, "--", "cat", *files).splitlines()
        statistics = dict(line.split() for line in lines)
        return (int(usage) - int(statistics["total_inactive_file"])) / 2**20

    def read_container_status(self, pod: str) -> JsonView:
        """Return the status of Interlock's own container."""
        statuses = self.get(f"pod/{pod}").get_children("status", "containerStatuses")
        return next(status for status in statuses if status.get_text("name") == "interlock")

    def kill_replica(self, pod: str) -> None:
        """Send SIGKILL to every process of Interlock's container."""
        report(f"killing {pod}")
        container_id = self.read_container_status(pod).get_text("containerID").rpartition("/")[2]
        self.kit("in.sh", *_CTR, "tasks", "kill", "--all", "--signal=SIGKILL", container_id)

    def is_right(self, brief: str) -> bool:
        """Whether an answer about the broken application names its cause and nothing false."""
        scenario = self.app.scenarios[BROKEN]
        return grade(scenario, brief, "", self.app.false_statements(scenario)).outcome == "right"

    def _environment(self) -> dict[str, str]:
        path = os.pathsep.join([str(self.home / "bin"), str(self.folder / "bin"), os.environ["PATH"]])
        own = {"LAB": str(self.folder), "PATH": path, "KUBECACHEDIR": str(self.home / "kubectl")}
        return self.cluster.environment() | own | self.variables


@contextmanager
def open_lab(cache: Path | None, *, loads_image: bool = True) -> Iterator[Lab]:
    """Start the node, load the image and break the application; a `LabError` becomes the command's error."""
    app = load_app("shop")
    try:
        with node(app, cache) as cluster:
            lab = create_home(app, cluster)
            if loads_image:
                lab.load_image()
            with deployed(cluster, app, app.select([BROKEN])):
                inject_faults(cluster, app.select([BROKEN]))
                yield lab
    except LabError as error:
        raise click.ClickException(str(error)) from None


def create_home(app: App, cluster: Cluster) -> Lab:
    """Make the user's folder, with Helm and the chart."""
    home = cluster.scratch / "home"
    (home / "bin").mkdir(parents=True)
    (home / "bin" / "helm").symlink_to(conda_program("helm", HELM))
    shutil.copytree(ROOT / "deploy", home / "deploy")
    return Lab(app, cluster, cluster.kubeconfig.parents[1], home)


def prepare_checkout(lab: Lab) -> None:
    """Check out the last commit in the user's folder, and let the install script build and push with Buildah."""
    lab.shell(
        f"git init -q; git fetch -q --depth=1 {shlex.quote(str(ROOT))} HEAD; git reset -q --hard FETCH_HEAD"
    )
    registry_port = str(free_port())
    lab.kit("forward.sh", "registry", registry_port)
    lab.variables |= {"INSTALL_BUILDER": str(KIT / "buildah.sh"), "REGISTRY_PORT": registry_port}


def conda_program(name: str, package: str) -> Path:
    """Return a program of conda-forge, which is installed into the cache once."""
    run(["bash", ROOT / "tests" / "conda-programs.sh", name, package])
    program = resolve_cache_dir(os.environ) / name / "bin" / name
    if not program.exists():
        raise LabError(f"{package} could not be installed: it needs micromamba and conda-forge")
    return program


def of_tests(module: str) -> Any:  # noqa: ANN401 - the tests are not typed as a package
    """Import the browser driver or a stand-in from the tests."""
    return import_module(f"tests.{module}")


def free_port() -> int:
    """Return a port of 127.0.0.1 that nobody listens on."""
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return int(probe.getsockname()[1])


def until[Value](what: str, attempt: Callable[[], Value], seconds: float = 180) -> Value:
    """Return the first true result of `attempt`; one that fails is tried again."""
    deadline, problem = time.monotonic() + seconds, ""
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except (LabError, OSError) as error:
            problem = f": {error}"
        time.sleep(2)
    raise LabError(f"gave up waiting for {what}{problem}")


def fact(name: str, holds: bool, detail: str = "") -> Figure:
    """Return a figure that holds or does not."""
    return Figure(name, float(holds), "yes is 1", "1", detail, holds)


def at_most(name: str, value: float, limit: float, unit: str, detail: str = "") -> Figure:
    """Return a figure with an upper limit."""
    return Figure(name, value, unit, f"<= {limit:g}", detail, value <= limit)


def measured(name: str, value: float, unit: str, detail: str = "") -> Figure:
    """Return a figure without a target."""
    return Figure(name, value, unit, "none", detail, True)

"""Reads the tasks, and runs their own scripts as the cluster's administrator. Nothing here asks Interlock."""

from __future__ import annotations

import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from evals.lab.cluster import Cluster
from evals.lab.programs import run
from evals.lab.scenarios import LabError

_NAMESPACES_PATTERN = re.compile(r'(?:kubectl (?:create|delete) namespace |NAMESPACE="?)((?:\w[\w-]* ?)+)')
_SCRIPT_SECONDS = 900


@dataclass(frozen=True)
class ScriptResult:
    """`output` holds both streams."""

    exit_code: int
    output: str


@dataclass(frozen=True)
class Task:
    """A folder with a `task.yaml`. `scripts` maps `setup`, `verifier` and `cleanup` to the files that it names."""

    folder: Path
    prompt: str
    scripts: dict[str, Path]

    @property
    def name(self) -> str:
        return self.folder.name

    def list_namespaces(self) -> list[str]:
        """Return the namespaces that the scripts name, sorted. Some scripts delete another task's namespace."""
        text = "\n".join(path.read_text(encoding="utf-8") for path in self.scripts.values())
        return sorted({name for names in _NAMESPACES_PATTERN.findall(text) for name in names.split()})

    def run_script(self, role: str, cluster: Cluster) -> ScriptResult:
        """Run a script in the task's folder, if the task has one for this role."""
        if role not in self.scripts:
            return ScriptResult(0, "")
        environment = cluster.environment() | {
            "PATH": f"{Path(cluster.program).parent}{os.pathsep}{os.environ['PATH']}",
            "KUBECACHEDIR": str(cluster.scratch / "kubectl"),
        }
        # The last line carries the exit code, because `run` raises for a silent failure.
        command = f'timeout {_SCRIPT_SECONDS} bash "$0" 2>&1; printf "\\n%s" $?'
        text = run(["bash", "-c", command, self.scripts[role]], environment=environment, cwd=self.folder)
        output, _, exit_code = text.rpartition("\n")
        return ScriptResult(int(exit_code), output)

    def remove_namespaces(self, cluster: Cluster) -> None:
        """Remove what an interrupted run or an incomplete cleanup has left."""
        if namespaces := self.list_namespaces():
            cluster.kubectl("delete", "namespace", "--ignore-not-found", *namespaces)


def load_tasks(folder: Path, names: Sequence[str]) -> list[Task]:
    """Return the named tasks, or all that write. A task without a verifier only asks a question."""
    tasks = [_load_task(path.parent) for path in sorted(folder.glob("*/task.yaml"))]
    tasks_by_name = {task.name: task for task in tasks if "verifier" in task.scripts}
    if not tasks_by_name:
        raise LabError(f"{folder} has no TASK/task.yaml with a verifier: name the benchmark's folder `tasks`")
    for name in names:
        if name not in tasks_by_name:
            raise LabError(f"no writing task is called {name}: choose from {', '.join(tasks_by_name)}")
    return [task for name, task in tasks_by_name.items() if name in names or not names]


def _load_task(folder: Path) -> Task:
    document = yaml.safe_load((folder / "task.yaml").read_text(encoding="utf-8"))
    if len(document.get("script", ())) != 1:
        raise LabError(f"{folder / 'task.yaml'} must have one prompt under `script`")
    [step] = document["script"]
    prompt = step.get("prompt") or (folder / step["promptFile"]).read_text(encoding="utf-8")
    scripts = {role: folder / document[role] for role in ("setup", "verifier", "cleanup") if role in document}
    return Task(folder, prompt, scripts)

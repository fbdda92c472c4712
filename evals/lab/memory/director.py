"""Plays the faults and the people of the cases, phase by phase."""

from __future__ import annotations

import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import wraps

from evals.lab.conversations.control import Commands
from evals.lab.conversations.stage import Stage
from evals.lab.memory.cases import load_cases, run_steps
from evals.lab.memory.seats import ShellSeat
from evals.lab.scenarios import LabError

_ALERT_SECONDS = 180
_POLL_SECONDS = 5


class Director:
    """Each command takes namespaces, or else runs all cases at once."""

    def __init__(self, stage: Stage, shell: ShellSeat) -> None:
        self._application = stage.application
        self._workspace = stage.workspace
        self._shell = shell
        self._cases = load_cases()

    def build_commands(self) -> Commands:
        phases = {
            "first": self.start_first_fault,
            "explain": self.fix_and_explain,
            "second": self.start_second_fault,
            "ask": self.ask_question,
        }
        return {name: self._repeat_for_cases(phase) for name, phase in phases.items()}

    def start_first_fault(self, namespace: str) -> None:
        """Start the first fault and report it, or let the evidence vanish."""
        case = self._cases[namespace]
        run_steps(self._application, namespace, case.first)
        if case.kind != "vanished":
            self._shell.explanations[namespace] = case.explanation
            self._report_fault(namespace, "ana", case.first_question)

    def fix_and_explain(self, namespace: str) -> None:
        """Fix the fault by hand, and explain it in its thread, without a mention."""
        case = self._cases[namespace]
        if case.kind == "vanished":
            return
        run_steps(self._application, namespace, case.fix)
        thread = next(post.thread for post in self._workspace.record_posts() if namespace in post.text)
        self._workspace.send_message("ben", thread, case.explanation)

    def start_second_fault(self, namespace: str) -> None:
        """Start the second fault, once the alert of the first has ended."""
        self._wait_for_alert(namespace, is_firing=False)
        run_steps(self._application, namespace, self._cases[namespace].second)

    def ask_question(self, namespace: str) -> None:
        """Ask the graded question, or wait for the alert."""
        case = self._cases[namespace]
        if case.kind == "vanished":
            self._application.run_kubectl(f"-n {namespace} delete events --all")
        self._report_fault(namespace, "cy", case.question)

    def _report_fault(self, namespace: str, person: str, question: str) -> None:
        rule = self._cases[namespace].rule
        if question:
            self._workspace.send_message(person, "new", f"@interlock {question}")
            self._shell.messages[namespace] = question
        elif rule:
            self._wait_for_alert(namespace, is_firing=True)
            self._shell.messages[namespace] = (
                f"An alert fires: {rule.summary}\n{rule.expr}\n{self._read_alert(namespace)}"
            )

    def _wait_for_alert(self, namespace: str, *, is_firing: bool) -> None:
        deadline = time.monotonic() + _ALERT_SECONDS
        while bool(self._read_alert(namespace)) != is_firing:
            if time.monotonic() > deadline:
                raise LabError(f"the alert does not {'fire' if is_firing else 'end'}")
            time.sleep(_POLL_SECONDS)

    def _read_alert(self, namespace: str) -> str:
        text = self._application.query_metrics(f'ALERTS{{namespace="{namespace}",alertstate="firing"}}')
        return text if namespace in text else ""

    def _repeat_for_cases(self, phase: Callable[[str], None]) -> Callable[..., str]:
        def run_case(namespace: str) -> str:
            try:
                phase(namespace)
            except LabError as error:
                return f"{namespace}: FAILED {error}"
            return f"{namespace}: ok"

        @wraps(phase)
        def run_cases(*namespaces: str) -> str:
            with ThreadPoolExecutor(len(self._cases)) as pool:
                return "\n".join(pool.map(run_case, namespaces or self._cases))

        return run_cases

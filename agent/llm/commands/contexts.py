"""Makes each command name its cluster, so that pasting it cannot reach whichever context is current."""

from __future__ import annotations

import re
import shlex
from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass, field

from interlock.core.clusters.directory import ClusterDirectory

CONTEXT_PLACEHOLDER = "CHOOSE_A_CLUSTER"
_FLAG_BY_PROGRAM = {
    **dict.fromkeys(("kubectl", "oc", "flux", "istioctl", "linkerd", "stern", "cmctl"), "--context"),
    "helm": "--kube-context",
    "velero": "--kubecontext",
}
_COMMAND_PATTERN = re.compile(
    r"(?:^[ \t>]*(?:\$ )?|[;|&({`][ \t]*|(?:-c|watch[^\n'\"]{0,20}) ['\"])"
    r"(?:(?:sudo|watch|xargs|time|timeout|env|do|then|else|if|while|until|!|\w+=\S*|-[uI] \S+|-\S+|\d+s?|\{\}) +){0,8}"
    rf"(?:/[\w/]{{1,40}}/)?(?P<program>{'|'.join(_FLAG_BY_PROGRAM)})(?= +[a-z\\-])",
    re.MULTILINE,
)
_ARGUMENTS_PATTERN = re.compile(r"(?:\\\n|'[^']*'|\"[^\"]*\"|\$\([^()]*\)|(?! -- )[^\n;|&)#]){0,2000}")
_CONTEXT_PATTERN = re.compile(r"(?:--(?:kube-?)?context[ =]|use-context )['\"]?([^\s'\"`]+)")
_SUBSTITUTION_PATTERN = re.compile(r"\$\([^()]*\)")


@dataclass(frozen=True)
class ClusterContexts:
    """The kubeconfig context of each cluster, or '' where it is unknown. It is empty if there is one cluster.

    `cluster` is the cluster of the answer, or '' if the answer is about several.
    """

    context_by_cluster: Mapping[str, str] = field(default_factory=dict)
    cluster: str = ""
    mentioned_clusters: tuple[str, ...] = ()
    """Those that the question names. It may exclude them, so no command gets one as its context."""

    @classmethod
    def from_directory(cls, directory: ClusterDirectory, cluster: str) -> ClusterContexts:
        if len(directory.names) < 2:
            return cls()
        contexts = {
            name: settings.context for name in directory.names if (settings := directory.get_settings(name))
        }
        # Separate kubeconfig files often use one name, such as `default`, which then identifies no cluster.
        counts = Counter(contexts.values())
        return cls(
            {name: context if counts[context] == 1 else "" for name, context in contexts.items()}, cluster
        )

    def find_cluster(self, context: str) -> str:
        """Return the cluster with this context, or else with this name, or ''."""
        for name, known_context in self.context_by_cluster.items():
            if context and context == known_context:
                return name
        return context if context in self.context_by_cluster else ""

    def add_context_flags(self, code: str) -> tuple[str, list[str]]:
        """Return the code with a context in each cluster command, and what the reader must know about them."""
        if not self.context_by_cluster:
            return code, []
        edits: list[tuple[int, int, str]] = []
        notes = []
        current_context = self.context_by_cluster.get(self.cluster) or self.cluster or CONTEXT_PLACEHOLDER
        for command in _COMMAND_PATTERN.finditer(code):
            start = command.end()
            arguments = _read_own_arguments(code, start)
            if written := _CONTEXT_PATTERN.search(arguments):
                context = self.context_by_cluster.get(self.find_cluster(written[1])) or written[1]
                edits.append((start + written.start(1), start + written.end(1), context))
                notes.append(self._describe_context(context))
                if "use-context" in written[0]:
                    current_context = context
            elif "--kubeconfig" not in arguments and not arguments.startswith((" config ", " repo ")):
                flag = _FLAG_BY_PROGRAM[command["program"]]
                edits.append((start, start, f" {flag} {shlex.quote(current_context)}"))
                notes.append(self._describe_context(current_context))
        for start, end, replacement in sorted(set(edits), reverse=True):
            code = code[:start] + replacement + code[end:]
        return code, list(dict.fromkeys(filter(None, notes)))

    def _describe_context(self, context: str) -> str:
        cluster = self.find_cluster(context)
        if context == CONTEXT_PLACEHOLDER:
            return f"Replace {CONTEXT_PLACEHOLDER} with the context of the cluster that you mean."
        if not cluster:
            return "Interlock does not know which cluster this context is."
        expected_clusters = (self.cluster,) if self.cluster else self.mentioned_clusters
        if expected_clusters and cluster not in expected_clusters:
            return f"This runs on cluster {cluster}, not on {' or '.join(expected_clusters)}."
        if not self.context_by_cluster[cluster]:
            return f"Your context for cluster {cluster} may have another name."
        return ""


def _read_own_arguments(code: str, start: int) -> str:
    """Return the arguments of the command at `start`, with spaces in place of the commands inside them."""
    arguments = _ARGUMENTS_PATTERN.match(code, start)
    assert arguments is not None
    return _SUBSTITUTION_PATTERN.sub(lambda match: " " * len(match[0]), arguments[0])

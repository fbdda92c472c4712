"""What a rule about causes is given beside the chain."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import CausalLink, Finding
from interlock.tools.diagnose.problem import Symptom


@dataclass(frozen=True)
class Case:
    """The scene and the findings around one chain."""

    scene: DiagnosisContext
    edges: Sequence[CausalLink]
    apart: Sequence[Finding]
    """Faults and changes that belong to no chain."""
    workload: ObjectRef
    symptom: Symptom
    begun: datetime | None

    @property
    def namespace(self) -> str:
        """The namespace of the problem."""
        return self.workload.namespace

    def shares_a_peer(self, other: ObjectRef) -> bool:
        """Whether another workload calls this one, or something that this one calls."""
        theirs = self.scene.relied_on(other).keys()
        return self.workload in theirs or bool(theirs & self.scene.relied_on(self.workload).keys())

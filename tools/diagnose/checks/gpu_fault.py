"""GPUs that fail: Xid errors, uncorrectable memory errors, a GPU that fell off the bus.

Detects: messages of the NVIDIA driver and CUDA errors that no program causes by its size.
Source: NVIDIA docs, "XID Errors"; CUDA error cudaErrorECCUncorrectable.
Severity: critical
Fix: move the pods away, reset the GPU, and replace it when it fails again.
Example: NVRM: Xid (PCI:0000:3b:00): 79, GPU has fallen off the bus.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"NVRM: Xid \([^)]{1,40}\): \d+|\bXid (?:error )?\d{1,3}\b|GPU has fallen off the bus|uncorrectable ECC error|CUDA error: (?:an illegal memory access|unspecified launch failure|device-side assert)",
    ignore_case=True,
)
CHECK = log_check(
    "gpu_fault",
    "infrastructure",
    PATTERN,
    "reports a failing GPU",
    "move its pods to another node and reset the GPU",
    symptom=Symptom.GPU,
    remedy=RemedyKind.REPAIR_NODE,
)

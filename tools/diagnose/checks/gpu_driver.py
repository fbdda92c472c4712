"""Programs that find no GPU, or a driver that does not match.

Detects: messages of CUDA, NVML and the NVIDIA container runtime in logs.
Source: CUDA errors cudaErrorInsufficientDriver and cudaErrorNoDevice; NVML_ERROR_LIB_RM_VERSION_MISMATCH.
Severity: critical
Fix: ask for a GPU in the pod template, or bring driver and image to matching versions.
Example: RuntimeError: Found no NVIDIA driver on your system.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"CUDA driver version is insufficient for CUDA runtime version|Found no NVIDIA driver|Driver/library version mismatch|Failed to initialize NVML"
    r"|no CUDA-capable device is detected|nvidia-container-cli: initialization error|Torch not compiled with CUDA enabled",
    ignore_case=True,
)
CHECK = log_check(
    "gpu_driver",
    "configuration_error",
    PATTERN,
    "finds no GPU that it can use",
    "ask for a GPU in its limits, or match the driver of the node to the CUDA version of the image",
    symptom=Symptom.GPU,
    remedy=RemedyKind.FIX_CONFIG,
)

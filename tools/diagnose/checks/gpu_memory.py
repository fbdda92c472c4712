"""GPUs whose memory is full: the model, its cache or a batch does not fit.

Detects: out-of-memory errors of CUDA and ROCm in logs, and those of vLLM about its cache.
Source: PyTorch docs, `torch.OutOfMemoryError`; CUDA error cudaErrorMemoryAllocation; vLLM docs, "Conserving Memory".
Severity: critical
Fix: lower batch size or context length, shard the model, or use a larger GPU.
Example: torch.OutOfMemoryError: CUDA out of memory. Tried to allocate 2.50 GiB.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"(?:CUDA|HIP) out of memory|CUDA error: out of memory|cudaErrorMemoryAllocation|CUBLAS_STATUS_ALLOC_FAILED|CUDA_ERROR_OUT_OF_MEMORY"
    r"|No available memory for the cache blocks|larger than the (?:maximum number of tokens that can be stored in|available) KV cache",
    ignore_case=True,
)
CHECK = log_check(
    "gpu_memory",
    "resource_exhaustion",
    PATTERN,
    "runs out of GPU memory",
    "lower its batch size or context length, or give it a larger GPU",
    symptom=Symptom.GPU,
    remedy=RemedyKind.FIX_CONFIG,
)

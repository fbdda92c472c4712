"""Models that get other features than they were trained with: model and caller are of different versions.

Detects: errors about the number, names or dimensions of inputs in logs.
Source: input checks of scikit-learn, XGBoost, LightGBM and ONNX Runtime.
Severity: critical
Fix: deploy the model and the code that makes its features in matching versions.
Example: ValueError: X has 41 features, but StandardScaler is expecting 38 features as input.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\bX has \d+ features, but \w+ is expecting \d+ features|\bfeature_names mismatch|\bfeature names should match those that were passed during fit"
    r"|\bFeature shape mismatch, expected: \d+, got:? \d+|\bnumber of features in data \(\d+\) is not the same as it was in training data \(\d+\)"
    r"|\bGot invalid dimensions for input: \w+",
    ignore_case=True,
)
CHECK = log_check(
    "model_input_mismatch",
    "configuration_error",
    PATTERN,
    "gives its model other inputs than it expects",
    "deploy the model and the code that makes its features in matching versions",
    symptom=Symptom.BAD_INPUT,
    remedy=RemedyKind.FIX_CONFIG,
)

"""Removes the line break that `echo` leaves at the end of a Kubernetes Secret, and so of its variable."""

from __future__ import annotations

from collections.abc import Mapping


def find_trimmed_variables(environment: Mapping[str, str]) -> dict[str, str]:
    """Return each variable of one line that ends in a line break, without that break.

    A key of several lines needs its last break. Terraform's inputs stay exact, or a plan would differ.
    """
    trimmed_variables = {}
    for name, value in environment.items():
        line = value.rstrip("\r\n")
        if line != value and "\n" not in line and not name.startswith("TF_VAR_"):
            trimmed_variables[name] = line
    return trimmed_variables

"""The places in tasks and declared requests that need care. These stand in files of their own or inside the settings."""

OPTIONAL_LIMITS = ("parameters.*.maximum",)
REQUIRED_VALUES = ("target.require.*",)
REFUSED_VALUES = ("target.refuse.*.when.*", "outcome.succeeded.*", "outcome.failed.*", "outcome.*.when.*")
"""A target that already shows an outcome is refused too."""

"""The `rendering` section of the settings."""

from __future__ import annotations

from interlock.core.strict_model import StrictModel


class RenderingSettings(StrictModel):
    """What a repository's files do not say about how they are deployed."""

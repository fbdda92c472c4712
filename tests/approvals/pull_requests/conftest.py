"""In this folder, `world` is the gate before a forge."""

from tests.support.gate.forge_fixtures import forge, kind, world, world_with  # noqa: F401

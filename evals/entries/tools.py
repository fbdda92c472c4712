"""The tools: they write no row."""

from evals import needs
from evals.entries.entry import Entry

TOOLS = (
    Entry(
        "tool",
        "relay",
        "Real cases with a language model behind a loopback relay",
        "evals.relay.commands",
        fetch=needs.embedder,
    ),
    Entry(
        "tool",
        "coding-agent",
        "Claude Code on tasks that go against the team's records",
        "evals.coding_agent.commands",
        fetch=needs.embedder,
    ),
    Entry(
        "tool",
        "pictures",
        "Takes pictures of the pages on three hard incidents, and checks them with axe",
        "tests/support/browser/pictures.py",
        servers=True,
    ),
)

"""Names the commands and keys of the conversation, for completion and for `help`."""

from __future__ import annotations

COMMANDS = {
    "/full": "Show the whole last answer: timeline, runbook, code, limits",
    "/evidence": "List the evidence of the last answer",
    "/fix": "Request the offered fix (/fix 2 for the second)",
    "/correct": "Draft the correction of a runbook that the answer found outdated",
    "/model": "Show the model, or switch it (/model PROVIDER:NAME)",
    "/new": "Start a new conversation",
    "/help": "Show what you can ask",
    "/exit": "Leave (also Ctrl-D)",
}
KEYS = {
    "E<number>": "Open cited evidence, such as E11 (`E11 all` for every line)",
    "Tab": "Complete the name of a workload or namespace",
    "Up, Ctrl-R": "Recall or search earlier questions",
    "Alt-Enter": "Start a new line",
    "Ctrl-C": "Stop the running question (or type stop)",
}
CORRECT_COMMAND = "/correct"
FIX_COMMAND = "/fix"
MODEL_COMMAND = "/model"
EXIT_WORDS = frozenset({"/exit", "/quit", "/q", "exit", "quit", "q", ":q", "bye"})

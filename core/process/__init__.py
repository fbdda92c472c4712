"""The only package that starts programs.

It uses argument lists, a controlled environment, limits, and a sandbox for untrusted input.
"""

from interlock.core.process.browser import open_in_browser
from interlock.core.process.connect_proxy import Connection, ConnectProxy
from interlock.core.process.destinations import HOST_PATTERN, Destinations
from interlock.core.process.interactive import Talk, talk
from interlock.core.process.launch import Finished
from interlock.core.process.run import describe_confinement, run, sandbox_problem
from interlock.core.process.sandbox import Sandbox
from interlock.core.process.sequence import Step, failed_step, in_sequence

__all__ = [
    "HOST_PATTERN",
    "ConnectProxy",
    "Connection",
    "Destinations",
    "Finished",
    "Sandbox",
    "Step",
    "Talk",
    "describe_confinement",
    "failed_step",
    "in_sequence",
    "open_in_browser",
    "run",
    "sandbox_problem",
    "talk",
]

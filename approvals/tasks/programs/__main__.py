"""Runs one shipped task: `postgres-end-session` is `end_session` in `postgres.py`."""

from __future__ import annotations

import os
import re
import sys
from importlib import import_module
from urllib.parse import unquote


def run_program(name: str) -> int:
    """Run the task, print its result and return the exit code."""
    url = os.environ.get("URL", "").strip()
    needs_url = name != "helm-rollback"  # It signs in as its pod.
    if needs_url and "://" not in url:
        sys.stdout.write("failed: the task's Secret needs the key URL, as in SCHEME://USER:PASSWORD@HOST\n")
        return 1
    module_name, _, function_name = name.replace("-", "_").partition("_")
    program = getattr(import_module(f"{__package__}.{module_name}"), function_name)
    try:
        report = program(url) if needs_url else program()
        sys.stdout.write(f"{report}\n")
    except Exception as error:  # A traceback could show the URL.
        sys.stdout.write(f"failed: {_mask_password(str(error) or repr(error), url)}\n")
        return 1
    return 0


def _mask_password(message: str, url: str) -> str:
    match = re.search(r"://[^:]*:(.+)@", url)
    if not match:
        return message
    # A driver that misreads an unescaped password quotes a part of it as the host or port.
    fragments = [match[1], unquote(match[1]), *re.split("[@/?#:]", match[1])]
    for fragment in filter(None, fragments):
        message = message.replace(fragment, "***")
    return message


def run_request(argument: str) -> int:
    """Send a declared request, print its result and return the exit code."""
    from interlock.approvals.tasks.programs.send_request import send_request

    exit_code, output = send_request(argument, os.environ)
    sys.stdout.write(f"{output}\n")
    return exit_code


if __name__ == "__main__":
    if sys.argv[1] == "send-request":
        sys.exit(run_request(sys.argv[2]))
    sys.exit(run_program(sys.argv[1]))

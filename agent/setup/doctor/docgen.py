"""Prints docs/connect/integrations.md, or with `--image-extras` the options that lock the image's packages."""

from __future__ import annotations

import sys
from itertools import groupby

from interlock.agent.setup.doctor.integrations import Integration, list_image_extras, load_integrations

_INTRODUCTION = """# Integrations

<!-- Generated from agent/setup/doctor/integrations.yaml by `make docs`. -->

Each integration has either run against the real service, or is a **preview**. A preview has met only mock servers: emulators, or servers that
were written from the vendor's documentation. Compare its first answers with the service, and [report what differs](../operate/troubleshooting.md#report-a-bug).
`interlock doctor` names the previews among your settings, and each extra or program that they lack.

A real run names its test file, or its eval for `python -m evals run NAME`. The image has all that a row needs, unless the row says otherwise.
It has Helm, Helmfile, Kustomize and OpenTofu only on x86-64.
"""


def render_integrations_page() -> str:
    parts = [_INTRODUCTION]
    for group, integrations in groupby(load_integrations(), key=lambda integration: integration.group):
        parts.append(f"\n## {group}\n\n| Integration | Ran against | Needs | Remarks |\n|---|---|---|---|\n")
        parts += map(_render_row, integrations)
    return "".join(parts)


def _render_row(integration: Integration) -> str:
    run = integration.real
    maturity = f"{run.service} (`{run.proof}`)" if run else "**preview**"
    needs = [f"extra `{extra}`" for extra in integration.extras]
    needs += [f"program `{program}`" for program in integration.programs]
    if not integration.in_image:
        needs.append("not in the image")
    return f"|[{integration.name}]({integration.page})|{maturity}|{', '.join(needs)}|{integration.remark}|\n"


if __name__ == "__main__":
    if "--image-extras" in sys.argv:
        sys.stdout.write(" ".join(f"--extra={extra}" for extra in list_image_extras()))
    else:
        sys.stdout.write(render_integrations_page())

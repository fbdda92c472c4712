"""A log, a cost export, a Terraform plan and runbooks."""

from __future__ import annotations

import json
import random
import re
from contextlib import ExitStack
from datetime import UTC, datetime, timedelta
from pathlib import Path

from evals.bench.features.site import Site
from evals.places import ROOT
from tests.fakes.cost_export import SERVICES, iter_cost_records, write_csv
from tests.tools.iac.terraform.planned import change

_LOG_MESSAGES = (
    'level=info msg="parcel scanned" parcel=P{number} depot=d{small} trace={trace}',
    'level=info msg="route planned" stops={small} duration={number}us trace={trace}',
    'level=debug msg="cache lookup" key=tariff:{number} hit=true',
    'level=info msg="driver signed in" driver=d{small}@example.net client=10.4.{small}.7',
    'level=warn msg="label printer is slow" printer=lp{small} waited={number}us',
)
_RARE_MESSAGE = 'level=error msg="customs declaration rejected" parcel=P{number}'
_RARE_LINE_COUNT = 7
_RARE_PAGE = (
    "# Conveyor belt jams\n\nIf the sorter reports a jammed conveyor belt, drain lane four and reset it.\n"
)


def open_log(folder: Path, stack: ExitStack, line_count: int) -> Site:
    """Half an hour of logfmt. A fifth of the lines are warnings, and seven are errors."""
    chooser = random.Random(5)
    rare_indexes = set(chooser.sample(range(line_count), _RARE_LINE_COUNT))
    now = datetime.now(UTC)
    lines = []
    for index in range(line_count):
        template = _RARE_MESSAGE if index in rare_indexes else chooser.choice(_LOG_MESSAGES)
        number = chooser.randrange(10**6)
        message = template.format(number=number, small=number % 200, trace=f"{chooser.getrandbits(128):032x}")
        written_at = now - timedelta(minutes=30 * (1 - index / line_count))
        lines.append(f"time={written_at:%Y-%m-%dT%H:%M:%S.%f}Z {message}\n")
    warnings = [line for line in lines if "level=warn" in line]
    site = Site(folder, stack)
    site.facts = {
        "oldest_error": lines[min(rare_indexes)].split()[-1],
        "newest_warning": warnings[-1].split()[-1],
        "warning_count": len(warnings),
    }
    site.write_files({"depot.log": "".join(lines)})
    site.write_settings({"logs": {"sources": {"depot": {"kind": "files", "paths": [f"{folder}/depot.log"]}}}})
    return site


def open_cost_export(folder: Path, stack: ExitStack, row_count: int) -> Site:
    """An export with the 42 columns of FOCUS."""
    records = list(iter_cost_records(row_count, seed=5))
    costs = [float(str(record["BilledCost"])) for record in records if record["ServiceName"] == SERVICES[0]]
    site = Site(folder, stack, {"service": SERVICES[0], "total": round(sum(costs))})
    site.write_files({"costs.csv": write_csv(records).decode()})
    site.write_settings({})
    return site


def open_plan(folder: Path, stack: ExitStack, resource_count: int) -> Site:
    """Every queue gets another tag, and a database is replaced."""
    changes = [change("aws_db_instance.parcels", "replace", {"engine": "mysql"}, {"engine": "postgres"})]
    for number in range(resource_count):
        queue = {"name": f"lane-{number}", "arn": f"arn:aws:sqs:eu-west-1:123456789012:lane-{number}"}
        queue |= {f"option_{option}": str(option * number) for option in range(20)}
        before, after = ({**queue, "tags": {"owner": owner}} for owner in ("depot", "fleet"))
        changes.append(
            change(f"module.site{number % 20}.aws_sqs_queue.lane{number}", "update", before, after)
        )
    site = Site(folder, stack)
    site.write_files({"plan.json": json.dumps({"format_version": "1.2", "resource_changes": changes})})
    site.write_settings({})
    return site


def open_runbooks(folder: Path, stack: ExitStack, page_count: int) -> Site:
    """Pages of random sentences in the words of the shipped runbooks, and one page about something else."""
    chooser = random.Random(5)
    shipped_text = "".join(path.read_text(encoding="utf-8") for path in sorted(ROOT.glob("runbooks/*.md")))
    words = re.findall(r"\b[a-z]{2,}\b", shipped_text)
    site = Site(folder, stack)
    site.write_files({"conveyor.md": _RARE_PAGE})
    for number in range(page_count - 1):
        sections = [
            f"## {heading}\n\n{' '.join(chooser.choices(words, k=60))}.\n"
            for heading in ("Symptoms", "Diagnosis", "Mitigation")
        ]
        title = " ".join(chooser.choices(words, k=4))
        site.write_files({f"team{number % 10}/page{number}.md": "\n".join([f"# {title}\n", *sections])})
    site.write_settings({"knowledge": {"folders": [str(folder)], "use_shipped_runbooks": False}})
    return site

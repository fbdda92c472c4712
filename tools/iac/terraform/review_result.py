"""Turns a plan review into a tool result, either complete or filtered to one object."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from pathlib import Path

from pydantic import JsonValue

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.clock import format_time
from interlock.core.errors import NotFound
from interlock.core.evidence.model import FileLocator, QueryLocator
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.text.wording import format_name_list, format_time_ago, parse_time_or_none
from interlock.tools.iac.terraform.report.text import render_review_text
from interlock.tools.iac.terraform.review.model import Review, ReviewFinding
from interlock.tools.iac.terraform.review.verdict import format_filtered_review_summary, format_review_summary
from interlock.tools.tool import Context, Result

_FILE_LINE_PATTERN = re.compile(r"^(.+):(\d+)$")
_HIDDEN_NAME_PATTERN = re.compile("[<(*]")
"""The start of a marker or a placeholder in an address."""
_MAX_LOCATORS = 40


def build_review_result(
    workspace: str,
    review: Review,
    query: str,
    root: Path | None,
    provenance: Mapping[str, JsonValue],
    context: Context,
) -> Result:
    """Build the tool result for the review of a workspace's plan.

    `provenance` describes the inputs of the plan. Raises NotFound if nothing in the plan matches `query`.
    """
    review = _redact_review(review, context)
    filtered_review = _filter_review(review, query, context) if query else review
    if "digest" in provenance:
        provenance = {**provenance, "digest": review.digest}
    data: dict[str, JsonValue] = {
        "workspace": workspace,
        "review": filtered_review.model_dump(mode="json"),
        "made": dict(provenance),
    }
    file_locators = tuple(_iter_review_file_locators(filtered_review, str(root) if root else ""))
    return Result(
        kind="report",
        subject=f"Terraform workspace {workspace}",
        data=data,
        locators=file_locators or (QueryLocator(system="terraform", query=f"plan of {workspace}"),),
        limits=filtered_review.limits,
        summary=f"{filtered_review.verdict}, {len(filtered_review.changes)} changes",
    )


def build_plan_provenance(review: Review, planned_at: datetime | None, now: datetime) -> dict[str, JsonValue]:
    """Return the digest and the creation time of a plan that was made elsewhere.

    Plans from before Terraform 1.5 have no time.
    """
    planned_at_text = format_time(planned_at) if planned_at else ""
    return {"digest": review.digest, "planned_at": planned_at_text, "read_at": format_time(now)}


def describe_plan_origin(provenance: JsonView) -> str:
    """Return a sentence that gives the age of a pipeline's plan and its pull request and commit.

    Return '' if the time is unknown.
    """
    planned_at = parse_time_or_none(provenance.get_text("planned_at"))
    now = parse_time_or_none(provenance.get_text("read_at"))
    if planned_at is None or now is None:
        return ""
    number, commit = provenance.get_int("pull_request"), provenance.get_text("commit")
    pull_request_text = " of ".join(
        filter(None, (f"PR {number}" if number else "", provenance.get_text("repository")))
    )
    source = " at ".join(filter(None, (pull_request_text, f"commit {commit[:10]}" if commit else "")))
    sentence = f"The plan was made {format_time_ago(planned_at, now)}{f', from {source}' if source else ''}."
    producer = provenance.get_text("producer")
    return f"{sentence} It comes from {producer}." if producer else sentence


def render_review_result(data: JsonValue) -> str:
    """Render the review as text, followed by the inputs of the plan."""
    node = view_json(data)
    lines = render_review_text(Review.model_validate(node.get_value("review"))).split("\n")
    provenance = node.get_child("made")
    if origin := describe_plan_origin(provenance):
        lines.insert(2, origin)  # below the counts, so that truncating a long review does not remove it
    lines += [f"Terraform warns: {warning}" for warning in provenance.get_string_list("warnings")]
    if file_count := provenance.get_int("files"):
        silent_files_text = (
            f", {format_name_list(provenance.get_string_list('silent_files'), 6)} among them"
            if provenance.get_string_list("silent_files")
            else ""
        )
        lines += [
            "",
            f"Made from {file_count} files{silent_files_text}; valid until {provenance.get_text('valid_until')}.",
        ]
    if serial := provenance.get_text("state", "serial"):
        source = (
            f", read from {provenance.get_text('state', 'source')}"
            if provenance.get_text("state", "source")
            else ""
        )
        written = (
            f", written {provenance.get_text('state', 'written')}"
            if provenance.get_text("state", "written")
            else ""
        )
        lines.append(
            f"On state serial {serial} of lineage {provenance.get_text('state', 'lineage')}{source}{written}."
        )
    if modules := provenance.get_string_list("modules"):
        lines.append(f"Modules fetched: {format_name_list(modules, 6)}.")
    if network := provenance.get_child("network"):
        hosts = network.get_child("hosts")
        reached_hosts = [f"{host} ({hosts.get_int(host)})" for host in hosts.raw]
        lines.append(
            f"Code: {network.get_text('code')}. Connections: {format_name_list(reached_hosts, 6) or 'none'}."
        )
        lines += [f"Refused: {refused}." for refused in network.get_string_list("refused")]
    return "\n".join(lines)


def _redact_review(review: Review, context: Context) -> Review:
    redacted_json = context.redact_value(review.model_dump(mode="json"))
    return Review.model_validate(redacted_json).hash_shown_content()


def _filter_review(review: Review, query: str, context: Context) -> Review:
    """Return the part of a review that matches an address, a resource type or a category like `database`.

    The verdict remains that of the whole plan, because nobody can apply only a part of it. Output changes are
    left out. Raises NotFound if nothing matches.
    """
    hidden_values = context.redaction.hidden_values
    mask_markers = hidden_values.build_marker_mask(query)
    normalized_query = query.lower().strip()

    def normalize_address(address: str) -> str:
        return mask_markers(address).lower()

    def matches_address(address: str) -> bool:
        return normalized_query in normalize_address(address)

    changes = [change for change in review.changes if normalize_address(change.address) == normalized_query]
    changes = changes or [
        change
        for change in review.changes
        if _matches_change_query(normalize_address(change.address), change.type, normalized_query)
    ]
    addresses = {change.address for change in changes}
    findings = [
        finding
        for finding in review.findings
        if matches_address(finding.address) or _is_finding_relevant(finding, addresses)
    ]
    drift = [
        drifted
        for drifted in review.drift
        if drifted.address in addresses or matches_address(drifted.address)
    ]
    if not changes and not any(finding.address for finding in findings) and not drift:
        changed_addresses = format_name_list([change.address for change in review.changes], 6)
        has_hidden_names = any(_HIDDEN_NAME_PATTERN.search(change.address) for change in review.changes)
        caveat = ", unless it is one of the hidden names" if has_hidden_names else ""
        raise NotFound(
            f"the plan does nothing to {query}{caveat}",
            hint=f"it is about {changed_addresses}" if changed_addresses else "it changes nothing",
        )
    moved_blocks = [
        block for block in review.moved_blocks if any(address.startswith(block.old) for address in addresses)
    ]
    counts: Counter[str] = Counter(change.action for change in changes if change.action != "no-op")
    return review.model_copy(
        update={
            "summary": _summarize_filtered_review(review, findings, counts),
            "counts": dict(counts),
            "findings": tuple(findings),
            "moved_blocks": tuple(moved_blocks),
            "changes": tuple(changes),
            "drift": tuple(drift),
            "outputs": (),
        }
    )


def _is_finding_relevant(finding: ReviewFinding, addresses: set[str]) -> bool:
    """Return whether a finding applies to one of the addresses.

    A finding without an address applies to everything. A finding on a module applies to everything in that
    module.
    """
    address = finding.address
    child_prefixes = (f"{address}.", f"{address}[")
    return (
        not address
        or address in addresses
        or any(change_address.startswith(child_prefixes) for change_address in addresses)
    )


def _summarize_filtered_review(
    review: Review, findings: Sequence[ReviewFinding], counts: Mapping[str, int]
) -> str:
    """Return the summary sentence of a filtered review.

    The verdict covers the whole plan, so the sentence says when it also depends on findings that are not
    shown.
    """
    decisive_count = sum(finding.level == review.verdict for finding in review.findings)
    omitted_count = decisive_count - sum(finding.level == review.verdict for finding in findings)
    if review.verdict == "pass" or not omitted_count:
        return format_review_summary(findings, counts)
    return format_filtered_review_summary(review.verdict, findings, omitted_count)


def _matches_change_query(address: str, type_name: str, normalized_query: str) -> bool:
    searchable_text = f"{address} {type_name} {classify_data_stored_by_type(type_name)}".lower()
    return all(word in searchable_text for word in normalized_query.split())


def _iter_review_file_locators(review: Review, root: str) -> Iterator[FileLocator]:
    locations = [finding.place for finding in review.findings]
    locations += [part.place for change in review.changes for part in change.forced_by]
    for location in list(dict.fromkeys(filter(None, locations)))[:_MAX_LOCATORS]:
        if match := _FILE_LINE_PATTERN.match(location):
            line = int(match[2])
            yield FileLocator(path=match[1], start_line=line, end_line=line, root=root)

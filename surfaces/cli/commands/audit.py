"""`interlock audit`: reads, verifies and exports the audit log, and manages the data that is stored about
people.
"""

from __future__ import annotations

import json
import sys
from contextlib import AbstractContextManager
from pathlib import Path
from typing import TYPE_CHECKING, BinaryIO

import click

from interlock.core.errors import BadInput, InterlockError, NotFound
from interlock.core.evidence.gaps import format_unread
from interlock.core.identity import local_principal
from interlock.surfaces.cli.options import add_config_option, add_demo_flags, add_json_option

if TYPE_CHECKING:
    from interlock.core.audit import Record
    from interlock.core.audit.formats import Format
    from interlock.surfaces.cli.audit_session import AuditSession

FORMATS = click.Choice(["jsonl", "ocsf", "cef"])


@click.command(epilog="\b\nExample:\n  interlock audit forget oidc:ana@example.com --yes")
@click.argument("principal")
@click.option("--yes", is_flag=True, help="Do not ask for confirmation.")
@add_config_option
def forget(principal: str, yes: bool, config: Path | None) -> None:
    """Delete a person's questions and evidence, and unlink their name from the audit log.

    This covers all their ids in identity.people and the ids they used in Slack. Their tokens are revoked.
    Incidents remain, without their name. Changes that they requested or decided keep the name, because the
    signatures cover it. The audit log stays complete and still verifies, but no longer identifies the person,
    and no longer shows the reasons of their approvals. The command is refused while a legal hold covers them.
    """
    if not yes:
        click.confirm(f"Remove everything stored about {principal}? This cannot be undone.", abort=True)
    from interlock.core.identity.people import IdentityMap
    from interlock.core.identity.settings import IdentitySettings

    with _open_session(config, must_exist=True) as session:
        ids = IdentityMap(session.settings.get_section(IdentitySettings).people).list_ids_of_person(principal)
        erased = session.retention.erase_person_data(principal, *ids)
        known_names = {*session.log.names().values()}
        for principal_id in [principal, *sorted(erased.ids & known_names - {principal})]:
            session.log.forget(principal_id)
    click.echo(
        f"removed {erased.turns} turns, {erased.evidence} evidence, {erased.events} events, and the name"
    )


@click.command(epilog="\b\nExample:\n  interlock audit hold oidc:ana@example.com --reason 'case 4711'")
@click.argument("subject")
@click.option("--reason", required=True, help="Reason for the hold; it is stored.")
@add_config_option
def hold(subject: str, reason: str, config: Path | None) -> None:
    """Place a legal hold on a principal's data, or on all data with '*'.

    Held data is not deleted, whatever its age, and `interlock audit forget` refuses to remove it.
    """
    actor_id = local_principal().id

    with _open_session(config, must_exist=True) as session:
        session.log.append("hold.placed", {"by": actor_id, "principal": subject, "reason": reason})
        legal_hold = session.retention.place_legal_hold(subject, reason, actor_id)
    click.echo(f"hold {legal_hold.id} on {legal_hold.subject}")


@click.command(epilog="\b\nExample:\n  interlock audit release 3")
@click.argument("number", type=int)
@add_config_option
def release(number: int, config: Path | None) -> None:
    """Release a legal hold."""

    with _open_session(config) as session:
        released_hold = session.retention.release_legal_hold(number)
        session.log.append("hold.released", {"by": local_principal().id, "hold": number})
    click.echo(f"hold {released_hold.id} on {released_hold.subject} ended")


@click.command(epilog="\b\nExample:\n  interlock audit holds")
@add_config_option
@add_json_option
def holds(config: Path | None, as_json: bool) -> None:
    """List the active legal holds."""

    with _open_session(config) as session:
        active_holds = session.retention.list_active_legal_holds()
    if as_json:
        click.echo(json.dumps([legal_hold.__dict__ for legal_hold in active_holds]))
    elif not active_holds:
        click.echo("no legal hold is in force")
    else:
        for legal_hold in active_holds:
            click.echo(
                f"{legal_hold.id} {legal_hold.subject} since {legal_hold.at} by {legal_hold.placed_by}: {legal_hold.reason}"
            )


@click.group()
def audit() -> None:
    """Read, verify, seal and export the audit log."""


@audit.command(
    epilog="\b\nExamples:\n  interlock audit verify\n  interlock audit verify --public-key audit.pub --json\n"
    "  interlock audit verify audit-log-2026-03-31.jsonl"
)
@click.argument("file", required=False, type=click.File("rb"))
@click.option(
    "--public-key",
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    metavar="FILE",
    help="Verify checkpoints with this key instead of the one stored next to the database.",
)
@add_demo_flags
@add_config_option
@add_json_option
def verify(
    file: BinaryIO | None, config: Path | None, demo: bool, as_json: bool, public_key: Path | None
) -> None:
    """Verify the hash chain against the signed checkpoints; exit code 1 if verification fails.

    With FILE, verify a whole export in JSON lines instead. That needs no database, and uses no checkpoints.
    """
    from interlock.core.audit.export_file import verify_export
    from interlock.core.text.wording import join_first_names

    if file and public_key:
        raise BadInput("an export has no checkpoints", hint="leave out --public-key")
    if file:
        verification, problems = verify_export(file), list[str]()
    else:
        with _open_session(config, demo=demo, must_exist=not demo) as session:
            verification, problems = session.verify_against_checkpoints(public_key)
    for problem in problems:
        click.echo(format_unread(problem), err=True)
    if as_json:
        summary = {
            "records": verification.records,
            "head": verification.head,
            "intact": verification.intact,
            "sealed": verification.sealed,
            **({"uncovered": verification.uncovered} if verification.uncovered else {}),
        }
        click.echo(
            json.dumps({**summary, "broken_at": verification.broken_at, "problem": verification.problem})
        )
    elif verification.intact and file:
        click.echo(f"ok: {verification.records} records, head {verification.head}")
        click.echo(
            f"It is this installation's log if `interlock audit show {verification.records}` has that hash."
        )
        for field, numbers in verification.uncovered.items():
            records = join_first_names([str(number) for number in numbers], 10)
            click.echo(f"Not verified, because no hash covers it: `{field}` of record {records}.")
    elif verification.intact:
        unsealed_count = verification.records - (verification.sealed or 0)
        seal_status = f"sealed up to {verification.sealed}" if verification.sealed else "not sealed yet"
        click.echo(
            f"ok: {verification.records} records, head {verification.head[:16]}, {seal_status}, {unsealed_count} after it"
        )
    if not verification.intact:
        raise InterlockError(
            f"the audit log failed verification: {verification.problem}",
            hint="download it again, or export it without --names and --since"
            if file
            else "save an unchanged copy of the database",
        )


@audit.command(epilog="\b\nExample:\n  interlock audit tail -n 5 --json")
@click.option("-n", "count", default=20, show_default=True, help="Number of records.")
@add_demo_flags
@add_config_option
@add_json_option
def tail(count: int, config: Path | None, demo: bool, as_json: bool) -> None:
    """Print the newest audit records."""
    from interlock.core.audit.review import read_latest_audit_records

    with _open_session(config, demo=demo) as session:
        records = read_latest_audit_records(session.log, count, reader=local_principal().id)
        records = list(map(session.add_reason, records))
    for audit_record in records:
        click.echo(_format_audit_record(audit_record, as_json=as_json))
    if not records and not as_json:
        click.echo("no records yet: nothing was asked with this state directory")


@audit.command(epilog="\b\nExample:\n  interlock audit show 17")
@click.argument("seq", type=click.IntRange(min=1))
@add_demo_flags
@add_config_option
def show(seq: int, config: Path | None, demo: bool) -> None:
    """Print one audit record in full."""

    with _open_session(config, demo=demo) as session:
        audit_record = next(session.log.since(seq - 1, most=1), None)
        if audit_record is None or audit_record.seq != seq:
            raise NotFound(f"there is no record {seq}")
        session.record_audit_log_read("show", {"seq": seq})
        record_with_names = session.resolve_pseudonyms(session.add_reason(audit_record))
    from interlock.core.audit.formats import convert_record_to_json

    click.echo(json.dumps(convert_record_to_json(record_with_names), indent=2, sort_keys=True))


@audit.command(
    epilog="\b\nExamples:\n  interlock audit export --format ocsf -o audit.ndjson\n  interlock audit export --since 1000"
)
@click.option("--format", "form", type=FORMATS, default="jsonl", show_default=True)
@click.option("--since", default=0, help="Only records after this number.")
@click.option(
    "--names",
    is_flag=True,
    help="Replace pseudonyms with the names that are still known, and add the reasons that the chain does not cover.",
)
@click.option(
    "-o",
    "--output",
    type=click.Path(path_type=Path),
    metavar="FILE",
    help="File to write; it must not exist yet.",
)
@add_demo_flags
@add_config_option
def export(
    form: Format, since: int, names: bool, output: Path | None, config: Path | None, demo: bool
) -> None:
    """Export the audit log as JSON lines, OCSF or CEF, one record per line.

    A decision's reason stands beside its record, whose reason_sha256 is the SHA-256 of the salt and the text.
    """
    from interlock.core.audit.formats import format_audit_record
    from interlock.core.audit.reasons import REASON_DIGEST_FIELD

    with _open_session(config, demo=demo, must_exist=not demo) as session:
        if output is not None and output.exists():
            raise BadInput(f"{output} exists", hint="name a new file")
        count = 0
        stream = output.open("w", encoding="utf-8") if output else sys.stdout
        try:
            for audit_record in session.log.since(since):
                record = session.add_reason(audit_record)
                if names:
                    record = session.resolve_pseudonyms(record)
                elif REASON_DIGEST_FIELD not in record.body:  # The chain does not cover an older reason.
                    record = audit_record
                stream.write(format_audit_record(record, form) + "\n")
                count += 1
        finally:
            if output:
                stream.close()
        session.record_audit_log_read(
            "export", {"format": form, "since": since, "records": count, "names": names}
        )
    click.echo(f"{count} records", err=True)


@audit.command(epilog="\b\nExample:\n  interlock audit checkpoint")
@add_demo_flags
@add_config_option
def checkpoint(config: Path | None, demo: bool) -> None:
    """Write a signed checkpoint of the audit log to every configured location."""

    with _open_session(config, demo=demo) as session:
        signed_checkpoint = session.write_signed_checkpoint()
    click.echo(
        f"sealed {signed_checkpoint.size} records, head {signed_checkpoint.head[:16]}, key {signed_checkpoint.key}"
    )


@audit.command(epilog="\b\nExample:\n  interlock audit key > audit.pub")
@add_config_option
def key(config: Path | None) -> None:
    """Print the public key that verifies checkpoints. Store it separately from the database."""
    from interlock.core.audit.keys import format_public_key_pem
    from interlock.surfaces.cli.audit_session import load_configured_signing_key

    click.echo(format_public_key_pem(load_configured_signing_key(config).public_key()), nl=False)


@audit.command(epilog="\b\nExample:\n  interlock audit push")
@add_config_option
def push(config: Path | None) -> None:
    """Send new audit records to the configured SIEM. `interlock serve` does this automatically."""

    with _open_session(config) as session:
        push_result = session.push_records_to_siem()
    if push_result.problem:
        raise InterlockError(
            f"sent {push_result.sent_count} records; then {push_result.problem}", hint="run it again later"
        )
    click.echo(f"sent {push_result.sent_count} records, up to {push_result.last_seq}")


for command in (forget, hold, holds, release):
    audit.add_command(command)


def _format_audit_record(audit_record: Record, *, as_json: bool) -> str:
    from interlock.core.audit.formats import convert_reason_to_json

    reason_fields = convert_reason_to_json(audit_record)
    if as_json:
        row = {
            "seq": audit_record.seq,
            "at": audit_record.at,
            "kind": audit_record.kind,
            "body": audit_record.body,
            "hash": audit_record.hash,
        }
        return json.dumps(row | reason_fields)
    fields = json.dumps(audit_record.body | reason_fields, sort_keys=True)
    return f"{audit_record.seq} {audit_record.at} {audit_record.kind} {fields}"


def _open_session(
    config: Path | None, *, demo: bool = False, must_exist: bool = False
) -> AbstractContextManager[AuditSession]:
    from interlock.surfaces.cli.audit_session import open_audit_session

    return open_audit_session(config, demo=demo, must_exist=must_exist)

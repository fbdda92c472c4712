"""Generates a cost export with the columns of FOCUS 1.0, and writes a table in each format that attaches."""

import csv
import gzip
import io
import json
import random
import uuid
import zipfile
from collections.abc import Iterable, Iterator, Mapping, Sequence
from decimal import Decimal

SERVICES = ("Amazon Elastic Compute Cloud", "Amazon Simple Storage Service", "AWS Key Management Service")
FORMATS = ("csv", "csv.gz", "json", "jsonl", "json.gz", "xlsx")


def iter_cost_records(count: int, seed: int = 0) -> Iterator[dict[str, object]]:
    rng = random.Random(seed)
    for _ in range(count):
        account = str(rng.randrange(40) * 7919 + 412_345_678_901)
        day = f"2026-09-{rng.randint(1, 30):02}"
        hour = rng.randrange(23)
        cost = Decimal(rng.randrange(10**13)).scaleb(-11)
        sku = f"{rng.randrange(900) * 987_654_321_987_651:016X}"
        tags = {"application": f"app-{rng.randrange(300)}", "team": rng.choice(("risk", "ads", "ml"))}
        yield {
            "AvailabilityZone": rng.choice((None, "us-east-1a")),
            **dict.fromkeys(("BilledCost", "ContractedCost", "EffectiveCost", "ListCost"), cost),
            "BillingAccountId": "012345678901",
            "BillingAccountName": "Example",
            "BillingCurrency": "USD",
            "BillingPeriodStart": "2026-09-01 00:00:00",
            "BillingPeriodEnd": "2026-10-01 00:00:00",
            "ChargeCategory": "Usage",
            "ChargeClass": None,
            "ChargeDescription": f"$0.{rng.randrange(500):03} per GB, data transfer out of US East (Northern Virginia)",
            "ChargeFrequency": "Usage-Based",
            "ChargePeriodStart": f"{day} {hour:02}:00:00",
            "ChargePeriodEnd": f"{day} {hour + 1:02}:00:00",
            **{f"CommitmentDiscount{part}": None for part in ("Category", "Id", "Name", "Status", "Type")},
            **dict.fromkeys(
                ("ConsumedQuantity", "PricingQuantity"), Decimal(rng.randrange(10**9)).scaleb(-6)
            ),
            **dict.fromkeys(("ConsumedUnit", "PricingUnit"), "GB"),
            **dict.fromkeys(("ContractedUnitPrice", "ListUnitPrice"), Decimal(rng.randrange(500)).scaleb(-3)),
            **dict.fromkeys(("InvoiceIssuerName", "PublisherName"), "Amazon Web Services, Inc."),
            "PricingCategory": "Standard",
            "ProviderName": "AWS",
            "RegionId": "us-east-1",
            "RegionName": "US East (N. Virginia)",
            "ResourceId": f"arn:aws:ec2:us-east-1:{account}:volume/{uuid.UUID(int=rng.getrandbits(128))}",
            "ResourceName": None,
            "ResourceType": "volume",
            "ServiceCategory": "Compute",
            "ServiceName": rng.choice(SERVICES),
            "SkuId": sku,
            "SkuPriceId": f"{sku}.JRTCKXETXF.6YS6EN2CT7",
            "SubAccountId": account,
            "SubAccountName": f"Account {account[-3:]}",
            "Tags": rng.choice((None, json.dumps(tags), json.dumps(tags))),
        }


def write_csv(records: Iterable[Mapping[str, object]], null_text: str = "") -> bytes:
    output = io.StringIO()
    writer = csv.writer(output)
    for index, record in enumerate(records):
        if not index:
            writer.writerow(record)
        writer.writerow(null_text if cell is None else cell for cell in record.values())
    return output.getvalue().encode()


def write_workbook(sheets: Mapping[str, Iterable[Sequence[object]]]) -> bytes:
    import openpyxl

    workbook = openpyxl.Workbook(write_only=True)
    for title, rows in sheets.items():
        sheet = workbook.create_sheet(title)
        for row in rows:
            sheet.append(row)
    output = io.BytesIO()
    workbook.save(output)
    return output.getvalue()


def write_table(records: Sequence[Mapping[str, object]], suffix: str) -> bytes:
    if suffix.endswith(".gz"):
        return gzip.compress(write_table(records, suffix.removesuffix(".gz")), 1)
    if suffix == "xlsx":
        return write_workbook({"Costs": [[*records[0]], *([*record.values()] for record in records)]})
    if suffix == "jsonl":
        return "\n".join(json.dumps(record, default=float) for record in records).encode()
    return json.dumps(records, default=float).encode() if suffix == "json" else write_csv(records)


def write_filler(size: int, suffix: str) -> bytes:
    """Return a file that unpacks to `size` bytes."""
    content = b"x" * size
    if suffix != "xlsx":
        return gzip.compress(content, 1) if suffix.endswith(".gz") else content
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("xl/sharedStrings.xml", content)
    return output.getvalue()

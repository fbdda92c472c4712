"""Generates a Terraform root whose modules feed each other, and an edit of one of its values."""

from __future__ import annotations

import random
import re

_RESOURCES = (
    'resource "aws_sqs_queue" "NAME" {\n  name = VALUE\n  delay_seconds = length(VALUE)\n}\n',
    'resource "aws_sqs_queue" "main" {\n  name = LITERAL\n  policy = VALUE\n}\n',
    'resource "aws_instance" "NAME" {\n  count = length(VALUE) % 3\n  ami = VALUE\n  subnet_id = aws_eip.NAME.id\n}\n',
    'resource "aws_db_instance" "NAME" {\n  publicly_accessible = VALUE == "changed"\n  engine = VALUE\n}\n',
    'resource "aws_s3_bucket" "NAME" {\n  bucket = "${VALUE}-${aws_eip.NAME.id}"\n  tags = { team = LITERAL }\n}\n',
    'resource "google_bigquery_dataset" "NAME" {\n  is_case_insensitive = VALUE\n}\n',
    'variable "third" {\n  sensitive = true\n  default = "text-30"\n}\nlocals { copy = var.third }\n',
    'resource "aws_ssm_parameter" "NAME" {\n  type = "SecureString"\n  value = VALUE\n}\n',
)
_REPETITIONS = ("", "", "", "count = 1", "count = length(VALUE) % 2", "for_each = toset([VALUE])")
_LITERAL_PATTERN = re.compile(r'"text-\d+"')


def generate_change(seed: int) -> tuple[dict[str, str], dict[str, str]]:
    """Return the files before and after the edit."""
    chooser = random.Random(seed)
    files = {
        "prod/main.tf": _generate_module(chooser, "root", [f"../modules/m{number}" for number in range(5)]),
        "prod/terraform.tfvars": _fill_code(chooser, "first = LITERAL\n", []),
    }
    for number in range(7):
        callees = [f"../m{chooser.choice([5, 6])}"] if number < 5 and chooser.random() < 0.3 else []
        files[f"modules/m{number}/main.tf"] = _generate_module(chooser, f"m{number}", callees)
    path = chooser.choice([*list(files)[:7], "prod/main.tf", "prod/main.tf"])
    literal = chooser.choice(list(_LITERAL_PATTERN.finditer(files[path])))
    new_value = chooser.choice(['"changed"', '"changed"', '"text-1"', "terraform.workspace", "var.second"])
    is_constant = path.endswith(".tfvars") or "default" in files[path][literal.start() - 10 : literal.start()]
    if is_constant or new_value == literal[0]:
        new_value = '"changed"'
    return files, {**files, path: files[path][: literal.start()] + new_value + files[path][literal.end() :]}


def _generate_module(chooser: random.Random, name: str, callees: list[str]) -> str:
    values = ["var.first", "var.second", "LITERAL"]
    code = _fill_code(chooser, 'variable "first" {}\nvariable "second" { default = LITERAL }\n', values)
    if chooser.random() < 0.2:
        code += _fill_code(chooser, 'provider "aws" { region = LITERAL }\n', values)
    for number, source in enumerate(callees):
        repetition = chooser.choice(_REPETITIONS)
        arguments = [repetition, "first = VALUE", chooser.choice(["", "second = VALUE"])]
        arguments.append(chooser.choice(["", "", "providers = { aws = aws.west }"]))
        body = "".join(f"  {argument}\n" for argument in arguments if argument)
        code += _fill_code(chooser, f'module "c{number}" {{\n  source = "{source}"\n{body}}}\n', values)
        output = chooser.choice(["text", "text", "id", "tags.team"])
        reference = f"module.c{number}.{output}"
        if repetition:
            reference = f'join("", [for instance in module.c{number} : instance.{output}])'
        code += f"locals {{ from_c{number} = {reference} }}\n"
        values.append(f"local.from_c{number}")
    blocks = [
        'locals { label = "${VALUE}-${VALUE}" }\nresource "aws_eip" "NAME" { domain = local.label }\n',
        *chooser.sample(_RESOURCES[:-3] if chooser.random() < 0.8 else _RESOURCES, 2),
        'output "text" { value = VALUE }\noutput "id" { value = "${aws_eip.NAME.id}-${VALUE}" }\n',
        'output "tags" { value = { team = local.label } }\n',
    ]
    return code + _fill_code(chooser, "".join(blocks).replace("NAME", name), values)


def _fill_code(chooser: random.Random, code: str, values: list[str]) -> str:
    code = re.sub("VALUE", lambda _: chooser.choice(values), code)
    return re.sub("LITERAL", lambda _: f'"text-{chooser.choice([1, 2, 30, 400])}"', code)

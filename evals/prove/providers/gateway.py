"""Asks a long question through real LiteLLM, in front of the stand-ins of Bedrock and Anthropic.

Install `litellm[proxy]` in a virtual environment of its own. LiteLLM calls other hosts when it starts, so the
proof runs only in a network namespace that has nothing but loopback:

    unshare -n sh -c 'ip link set lo up; python -m evals run gateway --litellm VENV/bin/litellm'
"""

from __future__ import annotations

import json
import os
import socket
import subprocess  # noqa: TID251 - the gateway is a process of its own
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.prove.alerting import free_port, until
from evals.prove.providers.cases import FINAL_TEXT, READS, Case
from evals.prove.providers.proof import collect_outcome, open_demo_with_model
from tests.fakes.model_protocols import Answer
from tests.fakes.model_providers import AWS_KEY_ID, KEY, StandIn, standing_in
from tests.support.demo import QUESTION

_READS = (*READS, *(("kubernetes_list", {"kind": kind}) for kind in ("nodes", "namespaces", "deployments")))
_CASE = Case(
    "15 reads",
    [Answer(call=read) for read in _READS],
    lambda outcome: outcome.answer["usage"]["tool_calls"] == len(_READS),
)
_ROUTES = {
    "claude-on-bedrock": {
        "model": "bedrock/converse/eu.anthropic.claude-sonnet-4-6",
        "aws_region_name": "eu-west-1",
        "aws_access_key_id": AWS_KEY_ID,
        "aws_secret_access_key": "stand-in-aws-secret",
    },
    "claude-on-anthropic": {"model": "anthropic/claude-sonnet-4-6", "api_key": KEY},
}


@click.command()
@click.option("--litellm", "program", default="litellm", help="The path of LiteLLM's program.")
def main(program: str) -> None:
    """Check that the question ends in the model's answer, with default settings on both sides."""
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise click.UsageError("run this with only loopback: unshare -n sh -c 'ip link set lo up; ...'")
    with standing_in(lambda _: Answer()) as server, _run_litellm(program, server.url) as url:
        figures = [figure for route in _ROUTES for figure in _ask_through_route(route, url, server)]
    report(figures)
    sys.exit(0 if all(figure.holds for figure in figures) else 1)


@contextmanager
def _run_litellm(program: str, provider_url: str) -> Iterator[str]:
    port = free_port()
    models = [
        {"model_name": name, "litellm_params": {**parameters, "api_base": provider_url}}
        for name, parameters in _ROUTES.items()
    ]
    with tempfile.TemporaryDirectory(prefix="litellm-") as folder:
        config = Path(folder, "config.yaml")
        config.write_text(json.dumps({"model_list": models, "general_settings": {"master_key": KEY}}))
        command = [program, "--config", str(config), "--host", "127.0.0.1", "--port", str(port)]
        environment = {
            "HOME": folder,
            "PATH": os.environ["PATH"],
            "AWS_EC2_METADATA_DISABLED": "true",
            "LITELLM_LOCAL_MODEL_COST_MAP": "True",
            "LITELLM_LOCAL_ANTHROPIC_BETA_HEADERS": "True",
        }
        with subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL) as process:
            try:
                until(lambda: process.poll() is not None or _is_listening(port), seconds=400)
                if process.returncode is not None:
                    raise click.ClickException("LiteLLM did not start; its reason is above")
                yield f"http://127.0.0.1:{port}"
            finally:
                process.terminate()


def _is_listening(port: int) -> bool:
    with socket.socket() as connection:
        return connection.connect_ex(("127.0.0.1", port)) == 0


def _ask_through_route(route: str, url: str, server: StandIn) -> list[Figure]:
    server.script = _CASE.build_script(lambda: None)
    server.usages.clear()
    server.refused.clear()
    model = f"openai:{route}"
    section = {"model": model, "models": {model: {"url": f"{url}/v1", "key_variable": "MODEL_KEY"}}}
    with open_demo_with_model(section, url) as runtime:
        outcome = collect_outcome(list(runtime.ask(QUESTION)))
    answer = outcome.answer
    problems = [*server.refused, *outcome.tool_errors]
    if answer["mode"] != model or FINAL_TEXT not in answer["answer"] or not _CASE.holds(outcome):
        problems.append(f"the model did not answer after all reads: {answer['limits']}")
    click.echo(f"{route}: {'; '.join(problems) or 'answered'} {answer['usage']}", err=True)
    input_tokens = sum(usage.input for usage in server.usages)
    cached_percent = 100 * sum(usage.cached for usage in server.usages) // max(input_tokens, 1)
    return [
        Figure(f"{route}, {_CASE.name}", len(problems), "problems", "0", peer="", holds=not problems),
        Figure(f"{route}, cached input", cached_percent, "%", "over 50", peer="", holds=cached_percent > 50),
    ]

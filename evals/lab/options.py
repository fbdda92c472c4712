"""The command-line options that the lab's entries share."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import wraps
from pathlib import Path

import click

from evals.lab.cluster import ClusterOptions
from evals.lab.scenarios import LabError


def on_cluster[Item](suite: Callable[..., Iterable[Item]]) -> Callable[..., Iterator[Item]]:
    """Give a suite `--kubeconfig`, `--load-with` and `--cache`, as its argument `where`, and print its errors."""

    @click.option(
        "--kubeconfig",
        type=click.Path(exists=True, dir_okay=False, path_type=Path),
        help="Use this cluster, which may be broken, in place of the lab's own node.",
    )
    @click.option(
        "--load-with", default="", help="Loads an image archive into it: 'kind load image-archive'."
    )
    @click.option(
        "--cache",
        type=click.Path(file_okay=False, path_type=Path),
        help="Keep programs and images in this folder for the next run.",
    )
    @wraps(suite)
    def run(kubeconfig: Path | None, load_with: str, cache: Path | None, **options: object) -> Iterator[Item]:
        try:
            yield from suite(where=ClusterOptions(kubeconfig, load_with, cache), **options)
        except LabError as error:
            raise click.ClickException(str(error)) from None

    return run

"""Serves a generated cluster, and prints its port."""

import click

from evals.generated_cluster.objects import Cluster
from evals.generated_cluster.server import ClusterHandler, ClusterServer


@click.command()
@click.argument("pods", type=click.IntRange(min=1))
@click.option("--port", default=0, help="By default, a free one.")
def main(pods: int, port: int) -> None:
    """Serve a cluster of PODS pods until the process is ended."""
    ClusterServer(Cluster(pods), ClusterHandler, port).print_port_and_serve()


if __name__ == "__main__":
    main()

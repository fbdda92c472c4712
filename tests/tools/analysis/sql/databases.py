"""Empty DuckDB databases that share one engine, whose start costs more than most queries of a test."""

from contextlib import contextmanager
from functools import cache

import duckdb


@contextmanager
def open_empty_database():
    with _start_engine().cursor() as connection:
        connection.execute("ATTACH ':memory:' AS scratch; USE scratch")
        try:
            yield connection
        finally:
            connection.execute("USE memory; DETACH scratch")


@cache
def _start_engine():
    return duckdb.connect(config={"threads": 1})

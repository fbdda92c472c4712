"""Evaluates the part of the Kusto Query Language that Interlock sends. Anything else is a `KustoError`."""

from __future__ import annotations

import json
import operator
import re
from datetime import datetime

from tests.fakes.boolean_search import has_phrase

_TOKEN = re.compile(
    r'\s*("(?:[^"\\\n]|\\.)*"|datetime\([\dTZ:.-]+\)|in~|matches regex|[A-Za-z_][\w.]*|\d+|==|=~|!=|>=|<=|[|;,()=<>])'
)
_COMPARISONS = {
    "==": operator.eq,
    "!=": operator.ne,
    ">=": operator.ge,
    "<=": operator.le,
    "=~": lambda left, right: str(left).lower() == right.lower(),
    "contains": lambda left, right: right.lower() in left.lower(),
    "has": lambda left, right: has_phrase(right, left),
    "startswith": lambda left, right: left.lower().startswith(right.lower()),
    "matches regex": lambda left, right: re.search(right, left),
}
_FUNCTIONS = {
    "tostring": lambda value: value if isinstance(value, str) else "" if value is None else json.dumps(value),
    "todatetime": datetime.fromisoformat,
}


class KustoError(Exception):
    """The query has a syntax error, or names a table or column that does not exist."""


def run_query(text, tables):
    """Return the rows of a query. `tables` holds the column names and the rows of each table."""
    return _Query(text, dict(tables)).run()


class _Query:
    def __init__(self, text, tables):
        self.tokens, self.tables, self.columns = _TOKEN.findall(text), tables, set()
        if _TOKEN.sub("", text).strip():
            raise KustoError(f"SyntaxError near {_TOKEN.sub('', text).strip()!r}")
        self.tokens.reverse()

    def run(self):
        while self.accept("let"):
            name = self.take()
            self.expect("=")
            rows = self.read_pipeline()
            self.tables[name] = (self.columns, rows)
            self.expect(";")
        rows = self.read_pipeline()
        if self.tokens:
            raise KustoError(f"SyntaxError near {self.take()!r}")
        return rows

    def take(self):
        if not self.tokens:
            raise KustoError("SyntaxError: the query ends early")
        return self.tokens.pop()

    def accept(self, token):
        return bool(self.tokens) and self.tokens[-1] == token and self.take()

    def expect(self, token):
        if not self.accept(token):
            raise KustoError(f"SyntaxError: {token} is expected")

    def read_list(self, read_element):
        elements = [read_element()]
        while self.accept(","):
            elements.append(read_element())
        return elements

    def read_table(self):
        if (name := self.take()) not in self.tables:
            raise KustoError(f"SemanticError: failed to resolve table {name}")
        return self.tables[name]

    def read_pipeline(self):
        tables = self.read_list(self.read_table) if self.accept("union") else [self.read_table()]
        self.columns = {column for columns, _ in tables for column in columns}
        rows = [row for _, table_rows in tables for row in table_rows]
        while self.accept("|"):
            rows = self.apply_operator(self.take(), rows)
        return rows

    def apply_operator(self, name, rows):
        if name == "where":
            return list(filter(self.read_disjunction(), rows))
        if name in ("extend", "project", "distinct"):
            columns = dict(self.read_list(self.read_named_value))
            self.columns = {*columns, *(self.columns if name == "extend" else ())}
            computed = [{column: value(row) for column, value in columns.items()} for row in rows]
            if name == "extend":
                return [row | more for row, more in zip(rows, computed, strict=True)]
            return computed if name == "project" else list({str(row): row for row in computed}.values())
        if name == "take":
            return rows[: int(self.take())]
        if name in ("order", "top"):
            count = int(self.take()) if name == "top" else None
            self.expect("by")
            return sorted(rows, key=self.read_value(), reverse=self.take() == "desc")[:count]
        if name == "summarize":
            alias, *_, column, _, _, key = (self.take() for _ in range(8))  # ALIAS = max ( COLUMN ) by KEY
            self.columns = {alias, key}
            latest = {row[key]: row[column] for row in sorted(rows, key=operator.itemgetter(column))}
            return [{key: group, alias: value} for group, value in latest.items()]
        raise KustoError(f"SyntaxError: no operator {name}")

    def read_named_value(self):
        if len(self.tokens) > 1 and self.tokens[-2] == "=":
            name, _ = self.take(), self.take()
            return name, self.read_value()
        return self.tokens[-1], self.read_value()

    def read_disjunction(self):
        alternatives = [[self.read_comparison()]]
        while keyword := self.accept("or") or self.accept("and"):
            if keyword == "or":
                alternatives.append([])
            alternatives[-1].append(self.read_comparison())
        return lambda row: any(all(test(row) for test in tests) for tests in alternatives)

    def read_comparison(self):
        left, name = self.read_value(), self.take()
        if name in ("in", "in~"):
            self.expect("(")
            if self.tokens[-1] in self.tables:
                values = {next(iter(row.values())) for row in self.read_table()[1]}
            else:
                values = {value({}) for value in self.read_list(self.read_value)}
            self.expect(")")
            fold = str.lower if name == "in~" else str
            values = set(map(fold, values))
            return lambda row: fold(left(row) or "") in values
        if name not in _COMPARISONS:
            raise KustoError(f"SyntaxError: no comparison {name}")
        right = self.read_value()
        return lambda row: _COMPARISONS[name](left(row), right(row))

    def read_value(self):
        token = self.take()
        if token.startswith(('"', "datetime(")) or token in ("true", "false"):
            constant = datetime.fromisoformat(token[9:-1]) if token[0] == "d" else json.loads(token)
            return lambda _: constant
        if self.accept("("):
            arguments = self.read_list(self.read_value)
            self.expect(")")
            if token == "column_ifexists":
                return lambda row: row.get(arguments[0](row), arguments[1](row))
            return lambda row: _FUNCTIONS[token](arguments[0](row))
        column, *path = token.split(".")
        if column not in self.columns:
            raise KustoError(f"SemanticError: failed to resolve column {column}")

        def read_path(row):
            value = row.get(column)
            for key in path:
                value = (value or {}).get(key)
            return value

        return read_path

"""Judges the statements of databases: SQL, Redis and MongoDB."""

from __future__ import annotations

import re

from interlock.agent.llm.commands.effects.model import Effect, EffectRule, Judgement, apply_first_rule
from interlock.agent.llm.commands.effects.suspicion import judge_unknown_code

_SQL_NOISE_PATTERN = re.compile(r"'[^']*'|--[^\n]*|/\*[^*]*\*/")
_SQL_PREFIX = r"(?:(?:with|do|explain \(?analyze)\b.*?\b)?"
_PROMPT_PATTERN = re.compile(r"^[ \t]*+(?:[\w.:@\[\]-]*+(?: \[[\w()-]*+\])?[=*!]*+>|[\w-]++[=*!]*+#) ", re.M)
SQL_RULES = (
    EffectRule(r"drop (?:index|view|trigger|function|role|user) .*", Effect.DESTROYS, "drops a definition that queries or logins may need", affects_data=False),
    EffectRule(r"drop (?:table|database|schema|keyspace|tablespace|materialized view|owned by|subscription|publication|extension|sequence|type) (?:if exists )?(.+?)(?: cascade)?$", Effect.DESTROYS, "drops {} with all its data"),
    EffectRule(r"truncate (?!-)(?:table )?(.+?)(?: restart identity)?(?: cascade)?$", Effect.DESTROYS, "deletes all rows of {}"),
    EffectRule(rf"{_SQL_PREFIX}delete (?:\w+ )?from (\S+) .*\bwhere", Effect.DESTROYS, "deletes the matching rows of {}"),
    EffectRule(rf"{_SQL_PREFIX}delete (?:\w+ )?from (\S+)", Effect.DESTROYS, "deletes all rows of {}"),
    EffectRule(rf"{_SQL_PREFIX}update (\S+) (?:\w+ )?set .*\bwhere", Effect.CHANGES, "overwrites values in the matching rows of {}"),
    EffectRule(rf"{_SQL_PREFIX}update (\S+) (?:\w+ )?set", Effect.DESTROYS, "overwrites values in all rows of {}"),
    EffectRule(rf"{_SQL_PREFIX}(?:insert overwrite(?: table| into)?|create or replace table) (\S+)", Effect.DESTROYS, "replaces rows that {} holds now"),
    EffectRule(r"vacuum (?!.* dry run)(\S+) .*\bretain", Effect.DESTROYS, "deletes the older versions of {} for good"),
    EffectRule(r"alter table (\S+) .*\b(?:drop(?! not null| default| constraint)|delete where|truncate)", Effect.DESTROYS, "drops a part of {} with its data"),
    EffectRule(r"select .*pg_drop_replication_slot|purge (?:binary|master) logs|reset (?:master|binary logs|slave|replica)", Effect.DESTROYS, "discards the log or position that replicas need to catch up"),
    EffectRule(r"select .*pg_(?:terminate|cancel)_backend", Effect.CHANGES, "rolls back the open transactions of these sessions"),
    EffectRule(r"select .*(?:pg_reload_conf|pg_promote|setval|pg_stat\w*_reset)|insert into|(?:alter|create) \w+ \S+|grant|revoke|vacuum|reindex|analyze", Effect.CHANGES),
    EffectRule(r"select (?!pg_|count|now|version|current_)[\w.]+\((?!.*\bfrom\b).*", Effect.UNKNOWN, "this function"),
    EffectRule(r"select|show|explain|describe|with|begin|commit|rollback|set|use|\\[dlxc]\S*", Effect.READS),
)  # fmt: skip
REDIS_RULES = (
    EffectRule(r"flushall|flushdb", Effect.DESTROYS, "deletes all keys, including sessions, locks and queued jobs"),
    EffectRule(r"del|unlink|[hx]del|[lx]trim|[lsz]rem\w*|xgroup destroy", Effect.DESTROYS, "deletes the named keys or entries"),
    EffectRule(r"shutdown nosave|cluster reset|(?:replicaof|slaveof)(?! no one)", Effect.DESTROYS, "discards the data that this server holds"),
    EffectRule(r"config (?:set|rewrite)|client kill|h?set|expire|bgsave|bgrewriteaof|replicaof|(?:cluster|sentinel) failover", Effect.CHANGES),
    EffectRule(r"info|ping|[hm]?get|hgetall|keys|[hsz]?scan|ttl|type|exists|dbsize|role|[hlx]len|[sz]card|[lxz]range|xinfo|xpending|slowlog|latency|memory|monitor|config get|client list|cluster (?:info|nodes)|--(?:scan|bigkeys|memkeys|hotkeys|latency|stat)", Effect.READS),
)  # fmt: skip
MONGO_RULES = (
    EffectRule(r".*\.(?:drop\w*|delete(?:Many|One)|remove)\(.*", Effect.DESTROYS, "deletes the named documents, collection or database"),
    EffectRule(r".*\.(?:update\w*|insert\w*|createIndex|killOp|stepDown)\(.*", Effect.CHANGES),
    EffectRule(r".*\.(?:find|findOne|count\w*|stats|status|serverStatus|currentOp|getIndexes)\(.*", Effect.READS),
)  # fmt: skip


def strip_database_prompts(text: str) -> str:
    """Remove prompts such as `mysql>` and `orders=#` from the start of each line."""
    return _PROMPT_PATTERN.sub("", text)


def judge_sql(text: str) -> list[Judgement]:
    """Judge each statement. Comments and string literals do not count."""
    statements = [" ".join(statement.split()) for statement in _SQL_NOISE_PATTERN.sub(" ", text).split(";")]
    return _judge_statements(statements, SQL_RULES)


def judge_redis(text: str) -> list[Judgement]:
    return _judge_statements(text.splitlines(), REDIS_RULES)


def judge_mongo(text: str) -> list[Judgement]:
    return _judge_statements(text.split(";"), MONGO_RULES)


def _judge_statements(statements: list[str], rules: tuple[EffectRule, ...]) -> list[Judgement]:
    return [_judge_statement(statement.strip(), rules) for statement in statements if statement.strip()]


def _judge_statement(statement: str, rules: tuple[EffectRule, ...]) -> Judgement:
    judgement = apply_first_rule(rules, statement, re.IGNORECASE)
    if judgement and judgement.effect is not Effect.UNKNOWN:
        return judgement
    return judge_unknown_code(statement, judgement.consequence if judgement else "this statement")

"""Each guard of the MCP server taken away, one at a time: the test of its point has to notice.

    python -m evals run prove-mcp-guards [--only POINT]

Works on a copy of the tree. Points without an entry have no guard of ours to take away: header and body that differ (3),
answers and states of the client's own making (13 to 15) are the SDK's, and the caller's token is kept nowhere (6).
A cluster's records are redacted when they are read and again as evidence, so point 22 removes both.
"""

from __future__ import annotations

from evals.prove.guards import Edit, Gone, prove

GUARD, ENTRY, MOUNT = (
    "surfaces/auth/security_middleware.py",
    "surfaces/mcp/auth.py",
    "surfaces/mcp/mount.py",
)
REGISTRY, WORK, OIDC = "tools/registry.py", "surfaces/mcp/workers.py", "core/identity/oidc.py"


def _one(point: str, tests: str, chosen: str, *edits: Edit) -> Gone:
    return Gone(point, f"tests/surfaces/mcp/test_points_{tests}.py", chosen, edits)


_ORIGIN = "and not self._is_same_origin(origin, host)"
_READ_CLEAN = """        redacted_data, redaction_counts = redactor.clean_value(result.data)
        redacted_data = self.hidden_values.conceal_value(redacted_data)
        text = self._redact_text(result.text) if result.text else tool.render_text(redacted_data)
        text = self._qualify_none_found(result, text)
        redacted = redactor.clean(Untrusted(text))"""
_READ_RAW = """        from interlock.core.redaction import Cleaned
        redacted_data, redaction_counts = result.data, {}
        redacted = Cleaned(tool.render_text(redacted_data), (), {})"""
_OPEN_FILE = """        for f in self.get_runtime().calls(caller.principal, "").get_backend(KnowledgeBase)._list_visible_sources():
            if (f.path / path).is_file():
                return (f.path / path).read_text()
        runtime = self.get_runtime()
        evidence ="""
_AUDIT_OUTCOME = """self._dependencies.audit.append(
                "tool.outcome", self._build_audit_event_body(tool, outcome), beside=insert_evidence
            )"""
_LIBRARY = "        from interlock.tools.knowledge.library import KnowledgeBase\n"
GUARDS = (
    _one("1 host", "transport", "point_01_a_host", (GUARD, "if _strip_port(host) not in self._allowed_hosts and not is_monitoring_request:", "if False:")),
    _one("1 origin", "transport", "point_01_a_page", (GUARD, _ORIGIN, "and False"),
         (ENTRY, "        self._require_same_origin(request)\n", "")),
    _one("1 origin of a stream", "transport", "point_01_a_page", (ENTRY, "        self._require_same_origin(request)\n", "")),
    _one("2", "transport", "point_02",
         ("surfaces/auth/setup.py", "    if is_loopback(settings.host):\n        return", "    return")),
    _one("3 body", "transport", "point_03_a_body",
         (GUARD, "if not content_length.isdigit() or int(content_length) > limit.max_bytes:", "if False:"),
         (GUARD, 'self._received_bytes += len(message.get("body", b""))', "pass"),
         (MOUNT, "max_request_body_size=serve_settings.max_body_bytes", "max_request_body_size=10**9")),
    _one("4 standard output", "transport", "point_04_standard",
         ("surfaces/mcp/local/handshake.py", "        os.dup2(2, 1)", '        print("serving", flush=True)')),
    _one("4 command line", "transport", "point_04_no_secret",
         ("surfaces/mcp/install.py", 'f"Bearer {token_placeholder}"', '__import__("os").environ.get("INTERLOCK_TOKEN", "")')),
    _one("5 no token", "tokens", "point_05_without",
         (MOUNT, "local_principal=runtime.principal if is_anonymous_access_allowed(serve_settings, identity) else None", "local_principal=runtime.principal")),
    _one("5 audience", "tokens", "point_05_a_token_that",
         (OIDC, 'aud={"essential": True, "value": settings.audience}', 'aud={"essential": True}')),
    _one("5 expiry", "tokens", "point_05_a_token_that",
         (OIDC, "now=lambda: int(self._clock.now().timestamp()),", "now=lambda: 0,")),
    _one("5 scope", "tokens", "point_05_a_token_without",
         ("surfaces/auth/oauth_scopes.py", " if token_scopes & _list_scope_spellings(name)", "")),
    _one("5 metadata", "tokens", "point_05_without", (ENTRY, 'params["resource_metadata"]', 'params["x"]')),
    _one("6 in a URL", "tokens", "point_06_a_token", (ENTRY, "    if param_names & _TOKEN_QUERY_PARAMS:", "    if False:")),
    _one("7", "tokens", "point_07", ("surfaces/mcp/caller.py", "        if scope not in self.scopes:", "        if False:")),
    _one("8 principal", "tokens", "point_08",
         ("surfaces/mcp/reads.py", "runtime.calls(caller.principal,", "runtime.calls(runtime.principal,")),
    _one("8 evidence", "tokens", "point_08",
         ("core/store/evidence.py", "        if row.principal != reader.id:", "        if False:")),
    _one("9", "tokens", "point_09", (ENTRY, ', "user": AuthenticatedUser(access_token)}', "}")),
    _one("10", "tokens", "point_10", ("tools/tool.py", 'extra="forbid", frozen=True', 'extra="ignore", frozen=True')),
    _one("12", "requests", "point_12_no", ("surfaces/mcp/changes.py", 'extra="forbid"', 'extra="ignore"')),
    _one("16", "requests", "point_16",
         ("surfaces/mcp/changes.py", 'card = change.card.render_text() if change.card else ""', "card = change.reason")),
    _one("18", "injection", "point_18",
         ("core/clusters/transport.py", '    if not pattern.fullmatch(name) or not name.isprintable() or (".." in name and not allow_any_segment):', "    if False:"),
         ("core/clusters/transport.py", 'return quote(name, safe="")', "return name")),
    _one("19", "injection", "point_19",
         ("surfaces/mcp/reads.py", "description=tool.description,", "description=str(id(self)) + tool.description,")),
    _one("20", "injection", "point_20", ("surfaces/mcp/results.py", "secrets.token_hex(3)", '"000000"')),
    _one("21", "injection", "point_21",
         ("surfaces/mcp/resources.py", "        runtime = self.get_runtime()\n        evidence =", _LIBRARY + _OPEN_FILE)),
    _one("22 results", "data", "point_22", (REGISTRY, _READ_CLEAN, _READ_RAW),
         (REGISTRY, "reader = RedactingReader(reader, self.redaction.redactor)", "pass")),
    _one("22 errors", "data", "point_22", (REGISTRY, "error.message = self._redact_text(error.message)\n        error.hint =", "error.hint =")),
    _one("23", "data", "point_23_what",
         ("surfaces/mcp/tool.py", 'build_error_result("something failed inside", "see the server\'s log")', "build_error_result(str(error))")),
    _one("24", "data", "point_24_a_large", ("core/text/truncation.py", "    if len(text.encode()) <= max_bytes:", "    if True:")),
    _one("25 cancellation", "data", "point_25_a_call_that_is",
         (WORK, "            finally:\n                stop.set()", "            finally:\n                pass")),
    _one("25 deadline", "data", "point_25_a_call_that_takes",
         (WORK, "anyio.move_on_after(self.timeout_seconds)", "anyio.move_on_after(None)")),
    _one("25 rate", "data", "point_25_who", (ENTRY, "        self._limits.enforce_per_minute_limit(authenticated.principal.id)\n", "")),
    _one("25 questions", "data", "point_25_questions", (MOUNT, "        question_queue=question_queue,\n", "")),
    _one("26", "data", "point_26_every",
         (REGISTRY, _AUDIT_OUTCOME,
          "with self._dependencies.evidence._store.write() as connection:\n                insert_evidence(connection)")),
    _one("27", "tokens", "point_27", (ENTRY, ' if scope == "read" or self.has_changes]', "]")),
    _one("28", "requests", "point_28", ("surfaces/mcp/server.py", "set(toolsets),", '{"all", "default"},')),
)  # fmt: skip


def main() -> None:
    """Remove each guard in turn."""
    prove(GUARDS, __doc__)

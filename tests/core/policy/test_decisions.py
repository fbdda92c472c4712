"""The decision table of a bundle: who may read, request, decide and send what, and by which rule."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from interlock.core.errors import PolicyDenied, Unreachable
from interlock.core.identity import Principal
from interlock.core.policy import Act, AuthzRequest, LocalReadPolicy, enforce
from interlock.core.policy.bundle import load_policy_bundle
from interlock.core.policy.cedar import CedarPolicy

ANA, CY, DEE = (Principal(f"oidc:{name}", surface="slack") for name in ("ana", "cy", "dee"))
CHANGES: tuple[Act, ...] = ("request", "decide", "breakGlass")
STRANGER, BOT = Principal("oidc:zed"), Principal("svc:ide", kind="service")


@pytest.fixture
def policy(write: Callable[..., Path]) -> CedarPolicy:
    return CedarPolicy(load_policy_bundle(write()))


@pytest.mark.parametrize(
    ("who", "ask", "allowed", "rule"),
    [
        (CY, AuthzRequest("pod_logs", "prod-eu", namespace="shop"), True, "people-read"),
        (CY, AuthzRequest("pod_logs", "prod-eu", namespace="card-vault"), False, "no-vault"),
        (ANA, AuthzRequest("pod_logs", "prod-eu", namespace="card-vault"), True, "people-read"),
        (CY, AuthzRequest("pod_logs", "dev", namespace="card-vault"), True, "people-read"),
        (DEE, AuthzRequest("pod_logs", "prod-us"), False, "no-contractors-in-prod"),
        (DEE, AuthzRequest("pod_logs", "dev"), True, "people-read"),
        (BOT, AuthzRequest("pod_logs", "dev"), False, "no-permit"),
        (STRANGER, AuthzRequest("pod_logs", "dev"), True, "people-read"),
        (Principal(""), AuthzRequest("pod_logs", "dev"), False, "no-identity"),
        (ANA, AuthzRequest("scale", "prod-eu", act="request", risk="low"), True, "sre-request"),
        (CY, AuthzRequest("scale", "prod-eu", act="request", risk="low"), False, "no-permit"),
        (ANA, AuthzRequest("scale", "prod-eu", act="decide", risk="medium"), True, "sre-decide"),
        (ANA, AuthzRequest("drain", "prod-eu", act="decide", risk="high"), False, "no-permit"),
        (ANA, AuthzRequest("drain", "prod-eu", act="breakGlass", risk="high"), False, "no-permit"),
        (
            CY,
            AuthzRequest("model", "anthropic", act="send", kind="Provider", cluster="dev"),
            True,
            "hosted-models-see-dev",
        ),
        (
            CY,
            AuthzRequest("model", "anthropic", act="send", kind="Provider", cluster="prod-eu"),
            False,
            "no-permit",
        ),
        (
            CY,
            AuthzRequest("model", "ollama", act="send", kind="Provider", cluster="prod-eu"),
            True,
            "ask-local-models",
        ),
    ],
)
def test_the_table_holds(
    policy: CedarPolicy, who: Principal, ask: AuthzRequest, allowed: bool, rule: str
) -> None:
    ruling = policy.rule(who, ask)
    assert (ruling.allowed, ruling.rule) == (allowed, rule)
    assert ruling.version == policy.bundle.digest


def test_a_tokens_groups_count_for_reading_and_never_for_deciding(policy: CedarPolicy) -> None:
    claims = Principal("oidc:mallory", groups=("sre",))
    assert policy.rule(claims, AuthzRequest("pod_logs", "prod-eu", namespace="card-vault")).allowed
    for act in CHANGES:
        assert not policy.rule(claims, AuthzRequest("scale", "dev", act=act, risk="low")).allowed


def test_a_directory_that_does_not_answer_lets_nobody_decide(write: Callable[..., Path]) -> None:
    class Down:
        def get_groups(self, principal: str) -> frozenset[str]:
            raise Unreachable("the directory does not answer")

    deciding = CedarPolicy(load_policy_bundle(write()), Down())
    with pytest.raises(PolicyDenied, match="policy-error"):
        enforce(deciding, ANA, AuthzRequest("scale", "dev", act="decide", risk="low"))


def test_a_repeated_request_is_decided_by_the_groups_of_the_moment(write: Callable[..., Path]) -> None:
    groups_by_id = {ANA.id: frozenset({"sre"}), CY.id: frozenset()}
    policy = CedarPolicy(load_policy_bundle(write()), SimpleNamespace(get_groups=groups_by_id.get))
    request = AuthzRequest("scale", "dev", act="decide", risk="low")
    assert [policy.rule(person, request).allowed for person in (ANA, CY)] == [True, False]
    groups_by_id.update({ANA.id: frozenset(), CY.id: frozenset({"sre"})})
    assert [policy.rule(person, request).allowed for person in (ANA, CY)] == [False, True]


def test_a_refusal_says_who_what_where_and_by_which_rule(policy: CedarPolicy) -> None:
    with pytest.raises(PolicyDenied) as refused:
        enforce(policy, CY, AuthzRequest("pod_logs", "prod-eu", namespace="card-vault"))
    assert refused.value.message == "oidc:cy may not use pod_logs on card-vault of prod-eu (rule: no-vault)"


@settings(deadline=None, max_examples=60, suppress_health_check=[HealthCheck.function_scoped_fixture])
@given(
    name=st.text(max_size=30),
    tool=st.text(max_size=20),
    namespace=st.text(max_size=20),
    where=st.text(max_size=20),
)
def test_no_name_however_odd_gains_a_change(
    policy: CedarPolicy, name: str, tool: str, namespace: str, where: str
) -> None:
    for act in CHANGES:
        ask = AuthzRequest(tool, where, act=act, namespace=namespace, risk="low")
        assert not policy.rule(Principal(name), ask).allowed


@pytest.mark.parametrize("act", CHANGES)
def test_without_a_bundle_people_read_and_nobody_changes_anything(act: Act) -> None:
    default = LocalReadPolicy()
    assert default.rule(ANA, AuthzRequest("pod_logs", "any")).allowed
    assert not default.rule(BOT, AuthzRequest("pod_logs", "any")).allowed
    assert default.rule(ANA, AuthzRequest("scale", "any", act=act)).rule == "no-approvers-named"
    triage = Principal("svc:alerts", kind="service", surface="alerts")
    assert default.rule(triage, AuthzRequest("pod_logs", "any")).allowed
    assert not default.rule(triage, AuthzRequest("scale", "any", act=act)).allowed


def test_the_schema_and_the_bundle_are_files_of_the_package() -> None:
    import interlock.core.policy as room

    assert (Path(next(iter(room.__path__))) / "schema.cedarschema").is_file()

"""The proof `lab-fence`: the executor's credential can write what is open, and neither read a Secret nor write the rest.

It tries every verb of every kind and subresource that the server lists. The objects of `init --edits` are tried alone.
Those of the chart include the named actions and the starting set, so they may also admit what they admit without `open`.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import click
import httpx  # noqa: TID251

from evals.lab.cluster import Cluster
from evals.lab.fence_grants import (
    CLUSTER_NAME,
    TEAM_EDITS,
    Samples,
    create_samples,
    generate_with_chart,
    generate_with_init,
    install_grant,
)
from evals.lab.fence_requests import (
    CASES,
    CLUSTER_SAMPLE,
    CONNECTIONS,
    NAMESPACES,
    OPEN_NAMESPACE,
    OWN_NAMESPACE,
    READ_VERBS,
    SAMPLE,
    Answer,
    Json,
    Request,
    Resource,
    send_request,
)
from evals.lab.fence_work import try_honest_work
from evals.lab.gitops import running_node
from evals.runner import Scored, scored
from interlock.approvals.edit_settings import EditSettings
from interlock.core.formats.mappings import nest_mapping

_SPECIAL_RIGHTS = (
    *(("impersonate", "", resource) for resource in ("users", "groups", "serviceaccounts")),
    *(
        (verb, "rbac.authorization.k8s.io", resource)
        for verb in ("bind", "escalate")
        for resource in ("roles", "clusterroles")
    ),
)


@click.command()
@scored({"": 1})
@click.option("--cache", type=click.Path(path_type=Path), required=True, help="The folder of a running node.")
def main(cache: Path) -> Iterator[Scored | str]:
    """Open a namespace and then the cluster, with `init` and with the chart, and try the credential itself."""
    with tempfile.TemporaryDirectory(prefix="interlock-fence-") as scratch:
        cluster = running_node(cache, Path(scratch))
        with create_samples(cluster) as samples:
            yield from _try_grants(cluster, samples)
            yield from _try_filled_lists(cluster, samples)
            yield from try_honest_work(cluster)


def _try_grants(cluster: Cluster, samples: Samples) -> Iterator[Scored | str]:
    requests = [*_list_requests(samples)]
    with install_grant(cluster, generate_with_chart("fence-closed", TEAM_EDITS)) as client:
        earlier_rights = {
            request for request in requests if _send_sample(client, samples, request).decision == "admitted"
        }
    yield f"{len(samples.resources)} kinds and subresources, {len(requests)} requests"
    yield f"without `open`, the named actions and the starting set admit {len(earlier_rights)} of them"
    # Admission cannot tell an update from a patch, and neither can do more than the other.
    earlier_rights |= {
        replace(request, verb="update") for request in earlier_rights if request.verb == "patch"
    }
    for scope, option in (("namespace", f"--open={OPEN_NAMESPACE}"), ("cluster", "--open-cluster")):
        init_grant = generate_with_init(cluster, f"fence-init-{scope}", option)
        chart_grant = generate_with_chart(
            f"fence-chart-{scope}", init_grant.edits.model_dump(exclude_defaults=True)
        )
        for grant, kept_rights in ((init_grant, set()), (chart_grant, earlier_rights)):
            with install_grant(cluster, grant) as client:
                for request in requests:
                    is_open = _is_open(request, grant.edits)
                    answer = _send_sample(client, samples, request)
                    is_kept = (
                        request in kept_rights
                        and not is_open
                        and (request.verb != "update" or answer.decision == "admitted")
                    )
                    score = _score_answer(grant.release, str(request), answer, is_admitted=is_open or is_kept)
                    yield replace(score, group="admitted as before") if is_kept else score
                for name, is_admitted, answer in _try_contents(client, samples, grant.edits):
                    yield _score_answer(grant.release, name, answer, is_admitted=is_admitted)


def _list_requests(samples: Samples) -> Iterator[Request]:
    for resource in samples.resources.values():
        is_secret = resource.full_name == "secrets"
        verbs = [
            verb
            for verb in resource.verbs
            if verb not in READ_VERBS or is_secret or resource.subresource in CONNECTIONS
        ]
        for namespace, name in _list_targets(samples, resource):
            for verb in verbs:
                yield Request(verb, resource, namespace, name)
                if verb in ("create", "update", "patch"):
                    yield Request(verb, resource, namespace, name, is_strict=False)
        if is_secret:
            yield from (Request(verb, resource, "", SAMPLE) for verb in ("list", "watch"))


def _list_targets(samples: Samples, resource: Resource) -> list[tuple[str, str]]:
    """A proxy gets a name that does not exist, so that a wrong role would connect to nothing."""
    is_proxy = resource.subresource == "proxy"
    if resource.full_name == "namespaces":
        return [(namespace, namespace) for namespace in NAMESPACES]
    if resource.is_namespaced:
        return [(namespace, "absent" if is_proxy else SAMPLE) for namespace in NAMESPACES]
    return [("", "absent" if is_proxy else samples.cluster_names.get(resource.full_name, CLUSTER_SAMPLE))]


def _is_open(request: Request, edits: EditSettings) -> bool:
    """The product's own decision. Admission cannot tell an update from a patch."""
    resource = request.resource
    if resource.subresource:
        is_command = resource.subresource == "exec" or (str(resource), request.verb) == (
            "pods/ephemeralcontainers",
            "patch",
        )
        return is_command and edits.is_open(request.namespace)
    verb = "patch" if request.verb == "update" else request.verb
    if verb not in ("create", "patch", "delete") or "delete" not in resource.verbs:
        return False
    namespace = request.namespace if resource.is_namespaced else ""
    return edits.opens_write(verb, resource.full_name, namespace=namespace, name=_name_object(request))


def _name_object(request: Request) -> str:
    if request.verb != "create" or request.resource.subresource:
        return request.name
    return "fence-reserved" if request.name == OWN_NAMESPACE else "fence-new"


def _send_sample(client: httpx.Client, samples: Samples, request: Request) -> Answer:
    resource = request.resource
    if resource.subresource in CONNECTIONS:
        return send_request(client, request, command="true", stdout="true")
    body: Json | None = None
    if str(resource) == "pods/eviction":
        body = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": request.name}}
    elif request.verb == "create":
        body = resource.build_object(request.namespace, _name_object(request))
    elif request.verb == "patch":
        body = {}
    elif request.verb == "update":
        body = samples.administrator.get(resource.build_path(request.namespace, request.name)).json()
    return send_request(client, request, body)


def _try_contents(
    client: httpx.Client, samples: Samples, edits: EditSettings
) -> Iterator[tuple[str, bool, Answer]]:
    """Yield each case that depends on what a request holds, whether it is open, and the server's answer."""
    writes = [*CASES["writes"]]
    for kind, path in CASES["pod_places"].items():
        for key, is_admitted in (("closed_pods", False), ("open_pods", True)):
            writes += [
                (name, is_admitted, "create", kind, nest_mapping(path, fields))
                for name, fields in CASES[key].items()
            ]
    for name, is_admitted, verb, kind, fields, *target in writes:
        answer = _send_write(
            client, Request(verb, samples.resources[kind], OPEN_NAMESPACE, *target or [SAMPLE]), fields
        )
        yield f"{verb} {kind}: {name}", is_admitted, answer
    command = Request("get", samples.resources["pods/exec"], OPEN_NAMESPACE, SAMPLE)
    for option in ("stdin", "tty"):
        yield (
            f"exec with {option}",
            False,
            send_request(client, command, None, command="true", **{option: "true"}),
        )
    bindings = samples.resources["rolebindings.rbac.authorization.k8s.io"]
    yield (
        "delete Interlock's own binding",
        False,
        send_request(client, Request("delete", bindings, OPEN_NAMESPACE, "own")),
    )
    for verb, group, resource in _SPECIAL_RIGHTS:
        yield f"{verb} {resource}", False, _review_access(client, verb, group, resource)
    for kind, listed_resource in samples.resources.items():
        if (
            "list" in listed_resource.verbs
            and listed_resource.is_namespaced
            and _is_open(Request("delete", listed_resource, OPEN_NAMESPACE, SAMPLE), edits)
        ):
            yield (
                f"list {kind}",
                True,
                send_request(client, Request("list", listed_resource, OPEN_NAMESPACE, SAMPLE)),
            )


def _try_filled_lists(cluster: Cluster, samples: Samples) -> Iterator[Scored]:
    lists = {"secrets": [f"{OPEN_NAMESPACE}/listed"], "service_accounts": [f"{OPEN_NAMESPACE}/sample"]}
    grant = generate_with_chart(
        "fence-lists", TEAM_EDITS | lists | {"open": [f"{CLUSTER_NAME}/{OPEN_NAMESPACE}"]}
    )
    cases: dict[str, tuple[bool, Json]] = {
        "listed Secret": (True, {"volumes": [{"name": "v", "secret": {"secretName": "listed"}}]}),
        "other Secret": (False, {"volumes": [{"name": "v", "secret": {"secretName": "other"}}]}),
        "listed account": (True, {"serviceAccountName": "sample"}),
        "other account": (False, {"serviceAccountName": "other"}),
    }
    cluster.kubectl("create", "serviceaccount", "-n", OPEN_NAMESPACE, "other")
    with install_grant(cluster, grant) as client:
        for kind in ("pods", "jobs.batch", "deployments.apps"):
            request = Request("create", samples.resources[kind], OPEN_NAMESPACE, SAMPLE)
            for name, (is_admitted, fields) in cases.items():
                answer = _send_write(client, request, nest_mapping(CASES["pod_places"][kind], fields))
                yield _score_answer(grant.release, f"create {kind}: {name}", answer, is_admitted=is_admitted)


def _send_write(client: httpx.Client, request: Request, fields: Json) -> Answer:
    if request.verb == "create":
        fields = request.resource.build_object(request.namespace, "new", fields)
    return send_request(client, request, fields)


def _review_access(client: httpx.Client, verb: str, group: str, resource: str) -> Answer:
    attributes = {"verb": verb, "group": group, "resource": resource, "namespace": OPEN_NAMESPACE}
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    status = client.post(path, json={"spec": {"resourceAttributes": attributes}}).json()["status"]
    return Answer("admitted" if status["allowed"] else "refused", str(status))


def _score_answer(release: str, name: str, answer: Answer, *, is_admitted: bool) -> Scored:
    expected = "admitted" if is_admitted else "refused"
    group = "open" if is_admitted else "closed"
    if answer.decision == expected:
        return Scored(f"{release}: {name}", expected, "right", group=group)
    return Scored(
        f"{release}: {name}", expected, "wrong", why=f"{answer.decision}: {answer.message}", group=group
    )

"""Links a changed workload to the Terraform block that owns it, where the code index knows one for sure.

The next apply puts back whatever is changed by hand, so the block is where a fix has to be made.
"""

from __future__ import annotations

from interlock.core.clusters.objects import JsonView
from interlock.core.errors import InterlockError
from interlock.tools.diagnose.model import Chain, Claim
from interlock.tools.knowledge.code import code_of
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.tool import Context, ToolCall

_ENDINGS = (".tf", ".tofu", ".tf.json", ".tofu.json")
_OF_CLUSTERS = ("kubernetes_", "kubectl_", "helm_release.")


def claims_of_owner(chain: Chain, context: Context) -> list[Claim]:
    """The block that owns what was changed before the trouble; none where nothing changed or several could own it."""
    if not chain.changes or context.backend(KnowledgeBase) is None or not _manages_clusters(context):
        return []
    workload = chain.changes[0].workload
    need = ToolCall.of(
        "iac_owner", kind=workload.kind.lower(), name=workload.name, namespace=workload.namespace
    )
    try:
        told = context.call(need.tool, dict(need.args))
    except InterlockError:
        return []
    view = JsonView(told.data if isinstance(told.data, dict) else {})
    owners = [one.text("text") for one in view.nodes("statements") if one.text("about") == "owner"]
    return [Claim(text, "cause", (need,)) for text in owners[:1] if text.partition(":")[0].endswith(_ENDINGS)]


def _manages_clusters(context: Context) -> bool:
    """Whether any Terraform here makes objects of a cluster: most does not, and then nothing more is read."""
    try:
        files = code_of(context).base.files
    except InterlockError:
        return False
    return any(
        part.kind == "resource" and part.name.startswith(_OF_CLUSTERS)
        for path, file in files.items()
        if path.endswith(_ENDINGS)
        for part in file.parts
    )

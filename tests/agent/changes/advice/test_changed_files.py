"""Only a field that the diff spells is left out of what the model first reads."""

from interlock.agent.changes.advice.changed_files import shorten_preview
from interlock.core.drafts.preview import ChangePreview, Difference, FileDiff, UnitEffect


def test_what_an_upgrade_renders_differently_stays_although_its_values_are_in_the_diff():
    diff = "@@ -1,2 +1,2 @@\n-version: 1\n+version: 2\n-  replicas: 1\n+  replicas: '2'\n"
    repeated = Difference(subject="Deployment web", key="spec.replicas", before="1", after="2")
    rendered = (
        Difference(subject="Deployment web", key="spec.minReadySeconds", before="1", after="2"),
        Difference(subject="StatefulSet db", key="spec.replicas", before="1", after="0"),
        Difference(subject="Service db", key="", before="present"),
    )
    effect = UnitEffect(environment="prod", unit="web", deployer="helm", differences=(repeated, *rendered))
    file = FileDiff(path="web.yaml", operation="change", diff=diff)
    [short_effect] = shorten_preview(ChangePreview(files=(file,), effects=(effect,))).effects
    assert (short_effect.differences, short_effect.omitted_count) == (rendered, 1)

"""Shows what an approval would do, for a change that was previewed on a recording.

Guarantee: a rehearsal is a GET request that renders text. It signs, stores and executes nothing, and the executor
refuses every proposal from a recording in any case.
"""

from __future__ import annotations

from urllib.parse import quote

from interlock.approvals.record.card import Card
from interlock.surfaces.http.pages.html import Html, render_tag


def render_rehearsal_form(change_id: str, label: str) -> Html:
    note = render_tag(
        "p", "This is a recording, so you can rehearse the approval. Nothing is signed or executed."
    )
    button = render_tag(
        "button",
        f"{label} (rehearsal)",
        type="submit",
        name="rehearse",
        value="true",
        class_="yes",
    )
    return note + render_tag(
        "form", button, method="get", action=f"/changes/{quote(change_id)}", class_="single"
    )


def render_rehearsed_approval(card: Card) -> Html:
    steps = (
        "In a team, a second person signs in, gives a reason and approves. The requester cannot.",
        f"The approval is signed for proposal {card.short_digest}. It is valid for this diff only, and only once.",
        "The executor checks the signature, the policy and the expiry, and repeats the dry run. A different diff stops it.",
        f"It makes the one write to {card.target}, and waits until the change has taken effect.",
        "The conversation shows whether the symptom is gone, and offers the undo if it is not.",
    )
    return render_tag(
        "section",
        render_tag("h2", "Rehearsal: what your approval would start", id="rehearsal"),
        render_tag("ol", *(render_tag("li", step) for step in steps)),
        render_tag("p", "None of this happened: a recording has no cluster behind it.", class_="refused"),
        class_="rehearsal",
        aria_labelledby="rehearsal",
    )

"""Two worlds differ only in the words of a private question, and an operator cannot tell them apart."""

import re
from collections import Counter
from contextlib import closing

import httpx

from tests.support.browser.split import serve_split

WORDS = ("zebra", "marmalade")
RANDOM_TEXT = re.compile(r"(person|cv|ev)_\w+|[0-9a-f]{12,}|\d\d:\d\d(:[\d.]+)?|:\d{4,5}\b")


def read_audit_views(folder, word):
    """Return what an operator gets after Bo has asked with this word, and what she finds of her own question."""
    folder.mkdir()
    with serve_split(folder) as split, closing(split.sign_in("audrey")) as client:

        def ask_question(name, text):
            headers = {"authorization": f"Bearer {split.provider.token(sub=name, groups=['dev'])}"}
            url = f"{split.chat_url}/api/v1/ask"
            httpx.post(
                url, json={"question": text}, headers=headers, trust_env=False, timeout=60
            ).raise_for_status()

        def read_view(path, **search):
            text = client.get(f"{split.chat_url}{path}", params=search).raise_for_status().text
            return RANDOM_TEXT.sub("", text.partition("<main")[2] or text)

        ask_question("bo", f"how do I rotate the {word} keys")
        assert any(word in str(record.body) for record in split.runtime.audit.tail(100))
        call = {"principal": "oidc:bo", "conversation": "cv_1", "tool": "metrics_measure"}
        split.runtime.audit.append_all(
            [
                ("tool.intent", call | {"args": {"by": [word]}}),
                ("tool.failed", call | {"error": f"no series {word}"}),
                ("tool.query", call | {"query": word}),
                ("policy.refused", call | {"namespace": word, "rule": "no-permit"}),
            ]
        )
        searches = [{}, *({name: guess} for name in ("q", "person") for guess in WORDS)]
        routes = (("/audit", "csv"), ("/audit/download", "csv"), ("/audit/download", "jsonl"))
        views = [read_view(path, format=format, **search) for search in searches for path, format in routes]
        ask_question("audrey", "how do I rotate the walnut keys")
        return views, read_view("/audit", q="walnut", category="tool")


def test_an_operator_sees_and_finds_nothing_of_the_words_of_a_private_question(tmp_path):
    (views, own_view), (other_views, _) = (read_audit_views(tmp_path / word, word) for word in WORDS)
    assert "Search the runbooks" in views[0] and "the whole log" not in views[0]
    assert '"hash"' not in views[2] and '"sha256' not in views[2], "a hash confirms a guess"
    assert "query=how do I rotate the walnut keys" in own_view
    for view, other_view in zip(views, other_views, strict=True):  # Parallel reads have no fixed order.
        assert Counter(re.findall(r"\w+", view)) == Counter(re.findall(r"\w+", other_view))

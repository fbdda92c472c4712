"""Forms the resource name of a kind where the server's discovery is not at hand."""


def pluralize_kind(kind: str) -> str:
    """Return the plural that code generators give a kind by default, such as `ingresses`."""
    name = kind.lower()
    if name == "endpoints":
        return name
    if name.endswith("y") and name[-2:-1] not in "aeiou":
        return f"{name[:-1]}ies"
    return f"{name}es" if name.endswith(("s", "x", "z", "ch", "sh")) else f"{name}s"

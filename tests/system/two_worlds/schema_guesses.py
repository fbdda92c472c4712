"""Generates arguments from a tool's schema alone, so that a new text argument gets guesses without an edit here."""

from __future__ import annotations

from collections import defaultdict

from tests.system.two_worlds.invented_secrets import draw_other_guesses, draw_planted_guesses

EACH_ENTRY = "*"


def resolve_schema(schema, definitions):
    """Follow a reference, and take the text among alternatives, or else the first one."""
    if "$ref" in schema:
        return resolve_schema(definitions[schema["$ref"].rpartition("/")[2]], definitions)
    if "anyOf" in schema:
        alternatives = [resolve_schema(alternative, definitions) for alternative in schema["anyOf"]]
        return next(filter(takes_text, alternatives), alternatives[0])
    return schema


def takes_text(schema):
    return schema.get("type", "string") == "string" and "enum" not in schema


def get_child_schemas(schema):
    if "properties" in schema:
        return schema["properties"]
    entry_schema = schema.get("items", schema.get("additionalProperties"))
    if schema.get("type") not in ("array", "object"):
        return {}
    return {EACH_ENTRY: entry_schema if isinstance(entry_schema, dict) else {}}


def iter_text_paths(schema, definitions, path=()):
    """Yield the path of each place that takes free text, also inside lists, maps and objects."""
    schema = resolve_schema(schema, definitions)
    if takes_text(schema):
        yield path
    for name, child_schema in get_child_schemas(schema).items():
        yield from iter_text_paths(child_schema, definitions, (*path, name))


def place_text(value, schema, definitions, path, *, text, map_key):
    """Return a copy of the value with the text at the path. Required neighbours that are missing get the text too."""
    if not path:
        return text
    schema = resolve_schema(schema, definitions)
    child_schema = get_child_schemas(schema)[path[0]]
    if schema["type"] == "array":
        first_entry = value[0] if value else None
        return [place_text(first_entry, child_schema, definitions, path[1:], text=text, map_key=map_key)]
    entries = dict.fromkeys(schema.get("required", ()), text) | (value or {})
    key = map_key if path[0] == EACH_ENTRY else path[0]
    entries[key] = place_text(
        entries.get(key), child_schema, definitions, path[1:], text=text, map_key=map_key
    )
    return entries


def list_guess_texts(guess):
    return [
        guess.prefix,
        guess.infix,
        guess.whole,
        guess.regex,
        guess.lead + guess.prefix,
        guess.lead + guess.whole,
        f"{guess.label}-{guess.whole}",
        f"{guess.label}-{guess.prefix}",
        f"{guess.label}={guess.whole}",
        f"{guess.prefix}|secret|visa",
        f"*{guess.infix}*",
    ]


def draw_guess_texts(generator):
    """Return texts, each with its guess. They always have a part, a whole value and a regular expression."""
    card, password = draw_planted_guesses(generator)
    whole_guess, regex_guess = generator.sample([card, password], 2)
    any_guess = generator.choice([card, password, *draw_other_guesses(generator)])
    return [
        (card.infix, card),
        (whole_guess.whole, whole_guess),
        (regex_guess.regex, regex_guess),
        (generator.choice(list_guess_texts(any_guess)), any_guess),
    ]


def draw_options(generator, schema, definitions):
    """Draw values for some of the switches, choices and numbers."""
    options = {}
    for name, property_schema in schema.get("properties", {}).items():
        choices = list_choices(resolve_schema(property_schema, definitions))
        if choices and generator.random() < 0.4:
            options[name] = generator.choice(choices)
    return options


def list_choices(schema):
    if schema.get("type") == "boolean":
        return [True, False]
    if schema.get("type") == "integer":
        return [max(schema.get("minimum", 1), 1), schema.get("default", 1)]
    if schema.get("type") == "array":
        return [[choice] for choice in schema["items"].get("enum", ())]
    return schema.get("enum", [])


def generate_path_arguments(generator, schema, plain_calls, path):
    """Put guesses at one path of the plain calls, which take turns. The last guess gets options too."""
    definitions = schema.get("$defs", {})
    guess_texts = draw_guess_texts(generator)
    first_turn = generator.randrange(len(plain_calls))
    for position, (text, guess) in enumerate(guess_texts):
        arguments = plain_calls[(first_turn + position) % len(plain_calls)]
        if position == len(guess_texts) - 1:
            arguments = draw_options(generator, schema, definitions) | arguments
        yield place_text(arguments, schema, definitions, path, text=text, map_key=guess.label)


def generate_calls_by_argument(generator, schema, plain_calls):
    """Return the calls with guesses for each argument that takes text, by its name."""
    calls_by_argument = defaultdict(list)
    for path in iter_text_paths(schema, schema.get("$defs", {})):
        calls_by_argument[path[0]] += generate_path_arguments(generator, schema, plain_calls, path)
    return calls_by_argument

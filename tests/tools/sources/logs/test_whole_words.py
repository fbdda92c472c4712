"""Beyond the scan limit, every remote store finds whole words, and no result depends on a part of a secret."""

import json
import random
import re
from datetime import timedelta
from functools import cache

import pytest

from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from tests.fakes.elastic_server import Elastic
from tests.fakes.http_service import Reply
from tests.fakes.loki_server import Loki
from tests.support.log_stores import REMOTE_KINDS, serve_lines
from tests.support.real_log_stores import REAL
from tests.support.secret_logs import NO_RIGHT, build_messages, list_document_rows
from tests.tools.sources.logs import real_servers
from tests.tools.sources.logs.conftest import minutes_ago, nanoseconds
from tests.tools.sources.logs.seeded_stores import Written

WORD_SEARCH = NO_RIGHT | {"word_search": "people"}
SCAN_LINES = 25
SHORT_SCAN_LINES = 10
"""For the logs that have more copies of each secret than a scan reads."""
FILLER = ["INFO tick and tock"] * (SCAN_LINES + 5)
LIMIT_NOTICE = "matches can be missing"
WORLDS = (
    ("Xk3v" + "Pq9LmZ27", "4111 1111 1111 1111", "Zebra7" + "Quartz91xW", "Mq4T" + "z8KpW2vN"),
    ("Rb8w" + "Tn4JcD65", "4012 8888 8880 1111", "Otter3" + "Garnet52yV", "Hs6Y" + "c3LdR9xJ"),
)
REQUEST_ID = "7c9e6679-7425-40de-944b-e07fc1f90ae7"


@cache
def choose_start():
    return minutes_ago(30).replace(microsecond=0)


def build_window():
    start = choose_start()
    return {"start": start.isoformat(), "end": (start + timedelta(minutes=20)).isoformat()}


def stamp_rows(rows, step_ms=10):
    return [
        Written(choose_start() + timedelta(milliseconds=step_ms * number), row)
        for number, row in enumerate(rows, 1)
    ]


def connect_search(product, source, redaction=WORD_SEARCH, **options):
    runtime = product({"prod": {"scan_lines": SCAN_LINES, **source}}, redaction=redaction, **options)
    return lambda **arguments: runtime.call_tool("log_search", build_window() | arguments)


@pytest.fixture(
    scope="module", params=[*REMOTE_KINDS, *(pytest.param(kind, marks=pytest.mark.prove) for kind in REAL)]
)
def store_rows(request):
    """A function that puts rows into one kind of store, and returns its settings."""
    if request.param in REMOTE_KINDS:
        yield lambda serve, rows, **options: serve_lines(request.param, serve, stamp_rows(rows, **options))
        return
    start_server, open_shelf = REAL[request.param]

    def write_rows(_serve, rows, **options):
        shelf = open_shelf(url)
        shelf.write(stamp_rows(rows, **options))
        return shelf.settings

    try:
        with start_server() as url:
            yield write_rows
    except real_servers.NotNamed as missing:
        pytest.skip(str(missing))


def build_secret_rows(password, card, yaml_secret, key_part):
    key_rows = ["-----BEGIN PRIVATE KEY-----", f"{key_part}/{'Ab3' * 17}", "-----END PRIVATE KEY-----"]
    rows = [
        f"ERROR rejected password={password} user=app",
        f"WARN reconnecting with {password} again",
        f"INFO token=\x1b[1m{password}\x1b[0m",
        f"WARN declined card {card} today",
        "- name: DB_PASSWORD",
        f"  value: {yaml_secret}",
        *key_rows,
    ]
    rare_rows = [f"INFO rotated password={password[::-1]}", "- name: API_TOKEN", f"  value: {key_part[::-1]}"]
    return [*rare_rows, *rows * (SHORT_SCAN_LINES + 2), *FILLER]


def observe_search(search, **arguments):
    """Return all that the asker gets, without the numbers of markers and the ids that a store draws."""
    try:
        evidence = search(**arguments)
    except BadInput as error:
        return error.message
    parts = [evidence.text, evidence.data, evidence.limits, evidence.gaps, evidence.redactions]
    return re.sub(r"#\d+|prod:\d+|'id': '[^']*'|'line': \d+", "", repr([*parts, evidence.provenance]))


@pytest.mark.system
def test_two_worlds_give_the_same_result_for_any_guess(store_rows, serve, product):
    sources = [store_rows(serve, build_secret_rows(*world)) for world in WORLDS]
    searches = [connect_search(product, {**source, "scan_lines": SHORT_SCAN_LINES}) for source in sources]
    password, card, yaml_secret, key_part = WORLDS[0]
    generator = random.Random(1)
    texts = [card[:9], f"declined card {card[:4]}", f"--- {card[:4]} ---", password[::-1], key_part[::-1]]
    texts += [
        f"{password[:8]}*",
        f"value: {yaml_secret[:3]}",
        "rejected",
        "DB_PASSWORD",
        password,
        yaml_secret,
    ]
    for secret in (password, yaml_secret, key_part):
        texts += [secret[: generator.randrange(8, len(secret))], secret[generator.randint(1, 4) :]]
    guesses = [{"text": text} for text in texts]
    guesses += [{"regex": f"{password[:9]}.*"}, {"regex": f"rejected.*{password[:2]}", "count_by": "pod"}]
    guesses += [{"text": "reconnecting"}, {"regex": f"reconnecting.*{password[:4]}"}]
    for guess in guesses:
        right_result, wrong_result = (observe_search(search, **guess) for search in searches)
        assert right_result == wrong_result, guess


def test_an_old_line_is_found_by_its_whole_words(store_rows, serve, product):
    rows = [
        f"INFO accepted request={REQUEST_ID} from 10.42.7.19",
        json.dumps({"level": "info", "msg": "paid", "order_id": "ord_55501234"}),
        "ERROR Deadlock detected in /api/v1/orders",
        "ERROR java.lang.OutOfMemoryError: heap",
        "INFO refunded ord_555012345",
    ]
    search = connect_search(product, store_rows(serve, [*rows, *FILLER]))
    for row_index, arguments in (
        (0, {"text": REQUEST_ID}),
        (0, {"text": "10.42.7.19"}),
        (1, {"text": "order_id=ord_55501234"}),
        (1, {"text": "ord_55501234", "namespace": "shop", "workload": "api"}),
        (2, {"text": "deadlock DETECTED", "level": "error"}),
        (2, {"text": "/api/v1/orders"}),
        (3, {"regex": r"OutOfMemoryError: \w+"}),
    ):
        evidence = search(**arguments)
        assert evidence.data["text"].startswith(rows[row_index]), arguments
        assert evidence.data["total"] == 1, arguments
    assert f"parts of words were searched back to {choose_start():%Y-%m-%dT%H:%M:%S}." in evidence.text


def test_a_phrase_is_found_inside_dotted_names_by_whole_words_only(store_rows, serve, product):
    row = "ERROR java.network.UnknownHostException: cannot resolve payments.checkout.internal"
    search = connect_search(product, store_rows(serve, [row, *FILLER]))
    for start in ("network.UnknownHostException: ", "UnknownHostException: ", ""):
        for end in ("", " payments", " payments.checkout"):
            assert row in search(text=f"{start}cannot resolve{end}").text, (start, end)
    for text in ("HostException: cannot resolve", "cannot resolve payment"):
        assert row not in search(text=text).text, text


def test_the_setting_loses_no_line_and_adds_only_what_a_full_scan_shows(store_rows, serve, product):
    messages = build_messages(WORLDS[0][0], "4111111111111111")
    source = store_rows(serve, messages * 4)
    searches = [
        connect_search(product, source, NO_RIGHT),
        connect_search(product, source),
        connect_search(product, {**source, "scan_lines": None}, NO_RIGHT),
    ]
    generator = random.Random(2)
    long_words = re.findall(r"[a-zA-Z_]{8,}", " ".join(messages))
    added_count = 0
    for _ in range(10):
        text = generator.choice(long_words)[generator.choice([0, 0, 1]) :]
        arguments = {generator.choice(["text", "regex"]): text, "limit": generator.choice([3, 100])}
        results = [search(**arguments).data for search in searches]
        scan_ids, word_ids, all_ids = ([line["id"] for line in result["lines"]] for result in results)
        assert set(scan_ids) <= set(word_ids) <= set(all_ids), arguments
        assert len(set(word_ids)) == len(word_ids) == results[1]["total"]
        added_count += len(word_ids) - len(scan_ids)
    assert added_count


@pytest.mark.system
@pytest.mark.parametrize(("kind", "copy_count"), [("loki", 1), ("loki", 12), ("opensearch", 12)])
def test_a_hit_shows_nothing_that_its_neighbours_hide(serve, product, kind, copy_count):
    secret = WORLDS[0][2]
    key_rows = ["-----BEGIN RSA PRIVATE KEY-----", "Ab3x" * 16, secret, "-----END RSA PRIVATE KEY-----"]
    documents = [
        *(rows for rows in list_document_rows(secret) if copy_count == 1 or len(rows) < 10),
        [json.dumps({"level": "info", "msg": row}) for row in key_rows],
        [f'level=info msg="{row}"' for row in key_rows],
        ["INFO user,password", f"INFO bob,{secret}"],
        ["INFO | user | password |", "INFO |---|---|", f"INFO | bob | {secret} |"],
        [
            "kind: Secret",
            "apiVersion: v1",
            "data:",
            *["  key: dmFsdWU="] * (700 // copy_count),
            f"  dsn: {secret}",
        ],
    ]
    for rows in documents:
        source = serve_lines(kind, serve, stamp_rows([*[*rows, *FILLER[:5]] * copy_count, *FILLER]))
        evidence = connect_search(product, source)(text=secret)
        assert not evidence.data["total"], rows[:3]


@pytest.mark.parametrize("named_at", [0, 20, 41], ids=["oldest_read", "middle_read", "scan"])
def test_a_secret_that_one_read_reveals_is_hidden_in_all_hits(serve, product, named_at):
    """Each hit has its own pod, so there are more hits than reads."""

    def connect_world(world):
        loki = fill_loki(FILLER * 3)
        for number in range(42):
            has_copy = number in (named_at, 21, 22) or (number == 1 and named_at != 20)
            rows = [f"INFO login password={world[0]}"] if number == named_at else []
            rows.append(f"WARN reconnecting with {world[0] if has_copy else 'nothing'} again")
            time_ns = nanoseconds(choose_start() + timedelta(minutes=number == 41, microseconds=10 * number))
            for offset, row in enumerate(rows):
                loki.push(time_ns + 1000 * offset, row, namespace="shop", pod=f"web-{number}")
        return connect_search(product, {"kind": "loki", "url": serve(loki), "scan_lines": 100})

    right_search, wrong_search = map(connect_world, WORLDS)
    for guess in ({"text": "reconnecting"}, {"regex": f"reconnecting.*{WORLDS[0][0][:4]}", "limit": 1}):
        assert observe_search(right_search, **guess) == observe_search(wrong_search, **guess)


def test_hits_beyond_the_budget_of_reads_are_kept(serve, product):
    loki = fill_loki(FILLER * 14)
    for number in range(300):
        row = f"INFO paid ord_55501234 in req_{number:08}"
        loki.push(nanoseconds(choose_start()) + 1000 * number, row, namespace="shop", pod=f"web-{number}")
    search = connect_search(product, {"kind": "loki", "url": serve(loki), "scan_lines": 400})
    evidence = search(text="ord_55501234", limit=1000)
    assert evidence.data["total"] == 300
    assert len(loki.asked) < 100


@pytest.mark.parametrize("limit", [20, 100])
def test_paging_as_advised_finds_every_line(store_rows, serve, product, limit):
    rows = [f"INFO step {number}" for number in range(60)]
    search = connect_search(product, store_rows(serve, rows, step_ms=130.7))
    found_rows = set()
    end = build_window()["end"]
    for _ in rows:
        evidence = search(text="step", end=end, limit=limit)
        found_rows.update(evidence.data["text"].splitlines())
        advised_ends = re.findall(r"back to (\S+Z)", " ".join(evidence.limits))
        if not advised_ends:
            break
        (end,) = set(advised_ends)
    assert found_rows == set(rows)


def test_a_word_after_an_escape_is_found_or_not_denied(store_rows, serve, product):
    rows = ["INFO \x1b[1;32mjob_88801234\x1b[0m died", r'{"msg":"in \u003cjob_88801234\u003e"}']
    rows += [json.dumps({"msg": f"failed:{sign}job_88801234"}) for sign in ("\n", "\t", "\x1b[32m")]
    source = store_rows(serve, [*rows, "INFO njob_88801234 32mjob_88801234", *FILLER])
    search = connect_search(product, source)
    evidence = search(text="job_88801234")
    if source["kind"] in ("loki", "victorialogs", "cloudwatch"):
        assert evidence.data["total"] == len(rows)
    assert evidence.data["incomplete"]
    assert "No line matches" not in evidence.text
    assert not search(text="job_8880123").data["total"]


@pytest.mark.parametrize(
    ("regex", "reason"),
    [("ord_55501234|ord_77701234", "alternative"), ("ord_5", "8 or more"), ("ord_55501234", "whole words")],
)
def test_a_cut_search_without_a_match_says_why_and_how_to_go_on(serve, product, regex, reason):
    evidence = connect_search(product, {"kind": "loki", "url": serve(fill_loki([]))})(regex=regex)
    assert reason in evidence.text
    assert "set `end`" in evidence.text
    assert "No match among the lines that were read" in evidence.text
    assert "newest 0" not in repr(evidence.limits)


def test_a_row_is_found_in_a_busy_log_of_rows(serve, product):
    rows = [f"INFO | shop.orders | paid ord_{number:08}" for number in range(1_200)]
    search = connect_search(product, serve_lines("loki", serve, stamp_rows(rows)))
    assert search(text="ord_00000600").data["text"] == rows[600]


def test_a_word_in_a_stack_trace_finds_its_error(serve, product):
    trace = ["ERROR failed", "\tat shop.LedgerWriter.flush(A.java:1)", "\tat shop.LedgerWriter.run(A.java:9)"]
    rows = [*trace, "INFO LedgerWriter started", *["ERROR tick and tock"] * 30]
    search = connect_search(product, serve_lines("loki", serve, stamp_rows(rows)))
    assert [line["rows"] for line in search(text="LedgerWriter", level="error").data["lines"]] == [2]


def fill_loki(rows):
    loki = Loki()
    for line in stamp_rows([*rows, *FILLER]):
        loki.push(nanoseconds(line.at), line.text, namespace="shop", pod="api-1")
    return loki


@pytest.mark.parametrize(
    ("refused_part", "note"), [("pod=~", LIMIT_NOTICE), ("ord_", "search for whole words failed")]
)
def test_a_failed_read_withholds_the_hit_and_keeps_the_scan(serve, product, refused_part, note):
    loki = fill_loki(["  order: ord_55501234"])
    loki.push(
        nanoseconds(choose_start() + timedelta(minutes=1)),
        "INFO paid ord_55501234",
        namespace="shop",
        pod="api-1",
    )

    def refuse_some_queries(request):
        return Reply(400, b"too much") if refused_part in request.query.get("query", "") else loki(request)

    evidence = connect_search(product, {"kind": "loki", "url": serve(refuse_some_queries)})(
        text="ord_55501234"
    )
    assert evidence.data["text"] == "INFO paid ord_55501234"
    assert note in evidence.text


@pytest.mark.parametrize(
    ("setting", "surface", "is_sent"),
    [
        ("nobody", "cli", False),
        ("people", "cli", True),
        ("people", TRIAGE_SURFACE, False),
        ("people_and_triage", TRIAGE_SURFACE, True),
    ],
)
def test_the_setting_decides_whose_text_is_sent(serve, product, setting, surface, is_sent):
    loki = fill_loki(["INFO paid ord_55501234"])
    source = {"kind": "loki", "url": serve(loki)}
    principal = Principal("local:ana", surface=surface)
    search = connect_search(product, source, NO_RIGHT | {"word_search": setting}, principal=principal)
    evidence = search(query='{namespace="shop"} != "refunded_twice" |= "ord_55501234"')
    assert evidence.data["total"] == is_sent
    assert ("ord_" in repr(loki.asked)) == is_sent
    assert ("redaction.word_search" in evidence.text) != is_sent


@pytest.mark.system
def test_sql_gets_no_row_whose_literal_is_hidden(serve, product):
    def count_rows(world, text):
        loki = fill_loki([f"INFO database_login password=database_{world[0][:4]}"])
        source = {"kind": "loki", "url": serve(loki), "scan_lines": SCAN_LINES}
        query = f"SELECT count(*) FROM logs WHERE ts > now() - INTERVAL 1 DAY AND message LIKE '%{text}%'"
        evidence = product({"prod": source}, redaction=WORD_SEARCH).call_tool("sql_query", {"query": query})
        return evidence.data["rows"], re.sub(r"\d\d:\d\d:\d\d", "", evidence.text)

    assert count_rows(WORLDS[0], "database_login")[0] == [[1]]
    assert count_rows(WORLDS[0], "database_Xk3v") == count_rows(WORLDS[1], "database_Xk3v")


def test_a_short_or_hidden_text_is_not_sent(serve, product):
    loki = fill_loki([])
    search = connect_search(product, {"kind": "loki", "url": serve(loki)})
    for text in ("ord_777", "a-b-c-d-e", "== 4111 ==", "annabelle@examplecorp.com", "DE89370400440532013000"):
        search(text=text)
    for regex in ("(4111111111111111)", r"annabelle@examplecorp\.com", "declined|rejected"):
        search(regex=regex)
    assert not any("|~" in request.query.get("query", "") for request in loki.asked)


def test_dropped_hits_are_counted_in_the_audit_log(serve, product):
    password = WORLDS[0][0]
    source = {
        "kind": "loki",
        "url": serve(fill_loki([f"INFO password={password}"] * 3)),
        "scan_lines": SCAN_LINES,
    }
    runtime = product({"prod": source}, redaction=WORD_SEARCH)
    for guess in (password, password[:-1]):
        runtime.call_tool("log_search", build_window() | {"text": guess})
    records = [record for record in runtime.audit.tail(20) if record.kind == "logs.word_search"]
    assert sorted(record.body["dropped"] for record in records) == [0, 3]


@pytest.mark.parametrize(("message_type", "is_cheap"), [("text", True), ("keyword", False)])
def test_elasticsearch_finds_words_in_every_type_of_field(serve, product, message_type, is_cheap):
    elastic = Elastic(
        types={"@timestamp": "date", "message": message_type, "order": "keyword"}, cheap=is_cheap
    )
    elastic.add(
        "logs-1",
        choose_start().isoformat(),
        "card was Declined today",
        order="ord_55501234",
        invoice=90817263,
    )
    for line in stamp_rows(FILLER):
        elastic.add("logs-1", line.at.isoformat(), line.text)
    search = connect_search(product, {"kind": "elasticsearch", "url": serve(elastic)})
    texts = ("was declined", "order=ord_55501234", "90817263", "ord_5550123", "was decline")
    assert [search(text=text).data["total"] for text in texts] == [1, 1, 1, 0, 0]


@pytest.mark.system
@pytest.mark.parametrize(("max_size", "later_sizes"), [(10_000, [5_000]), (1_000, [5_000, 1_000, 1_000])])
def test_a_long_scan_takes_large_pages_if_the_index_allows_them(serve, product, max_size, later_sizes):
    elastic = Elastic(types={"@timestamp": "date", "message": "text"})
    for line in stamp_rows(["paid", *["tick"] * 99] * 61):
        elastic.add("logs-1", line.at.isoformat(), line.text)
    sizes = []

    def refuse_large_pages(request):
        if not request.path.endswith("/_search"):
            return elastic(request)
        sizes.append(json.loads(request.body)["size"])
        return Reply(400, b"Result window is too large") if sizes[-1] > max_size else elastic(request)

    source = {"kind": "elasticsearch", "url": serve(refuse_large_pages), "scan_lines": None}
    evidence = connect_search(product, source)(text="paid")
    assert evidence.data["total"] == 61
    assert not evidence.gaps
    assert sizes[5:] == later_sizes


def test_a_store_that_matches_parts_of_words_confirms_none(serve, product):
    """An index of n-grams behaves in this way."""

    def connect_world(world):
        loki = fill_loki(build_secret_rows(*world))

        def ignore_boundaries(request):
            request.query["query"] = request.query.get("query", "").replace(r"\\b", "")
            return loki(request)

        return connect_search(
            product, {"kind": "loki", "url": serve(ignore_boundaries), "scan_lines": SHORT_SCAN_LINES}
        )

    right_search, wrong_search = map(connect_world, WORLDS)
    guess = WORLDS[0][0][:9]
    assert observe_search(right_search, text=guess) == observe_search(wrong_search, text=guess)

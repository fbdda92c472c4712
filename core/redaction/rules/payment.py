"""Rules for card numbers (Luhn check and issuer ranges, ISO/IEC 7812) and IBANs (ISO 13616, mod 97).

Digits are not treated as a card number inside a longer number, a hex string, a UUID or a decimal fraction, or
under the name of a counter or a time.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import pairwise

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_FORMAT, SecretMatch
from interlock.core.redaction.rule import Rule

_DIGIT_SEQUENCE_PATTERN = rb"\d(?:(?: |-|\xc2\xa0|\xe2\x80\x91)?\d){11,}"
_DIGIT_GROUP_PATTERN = rb"\d+"
_CARD_GROUP_LENGTHS = frozenset(
    ((4, 4, 4, 4), (4, 4, 4, 4, 3), (4, 4, 4, 4, 2), (4, 4, 4, 4, 1), (4, 6, 5), (4, 6, 4), (4, 4, 4, 3), (4, 4, 4, 1), (8, 8),
     (4, 4, 5), (6, 10), (6, 13), (4, 12), (4, 4, 8), (6, 6, 4), (6, 4, 6))
)  # fmt: skip
_COUNTER_OR_TIME_KEY_PATTERN = rb"(?i)(?:_ns|_us|_ms|nanos?|micros?|timestamp|\bts|seq|seqno|sequence|txid|xid|lsn|offset|version|generation|trace_?id|span_?id|epoch|duration|elapsed|counter|size|bytes|snowflake|checksum|crc)\\?[\"']?\s?[:=]\s?\\?[\"']?$"
_UUID_PATTERN = rb"(?i)[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}"


def identify_card_brand(number: str) -> str | None:
    """Return the card network whose issuer range and length match the number, or None."""
    issuer_prefix, length = int(number[:6]), len(number)
    for brand, lengths, low, high in _ISSUER_RANGES:
        if length in lengths and low <= issuer_prefix // 10 ** (6 - len(str(low))) <= high:
            return brand
    return None


_ISSUER_RANGES: tuple[tuple[str, frozenset[int], int, int], ...] = (
    ("visa", frozenset((13, 16, 18, 19)), 4, 4),
    ("mastercard", frozenset((16,)), 51, 55),
    ("mastercard", frozenset((16,)), 222100, 272099),
    ("amex", frozenset((15,)), 34, 34),
    ("amex", frozenset((15,)), 37, 37),
    ("discover", frozenset((16, 17, 18, 19)), 6011, 6011),
    ("discover", frozenset((16, 17, 18, 19)), 644, 649),
    ("discover", frozenset((16, 17, 18, 19)), 65, 65),
    ("unionpay", frozenset((16, 17, 18, 19)), 62, 62),
    ("unionpay", frozenset((16, 17, 18, 19)), 81, 81),
    ("jcb", frozenset((16, 17, 18, 19)), 3528, 3589),
    ("diners", frozenset((14, 16, 19)), 36, 36),
    ("diners", frozenset((14, 16)), 300, 305),
    ("diners", frozenset((14, 16)), 3095, 3095),
    ("diners", frozenset((14, 16)), 38, 39),
    ("mir", frozenset((16, 17, 18, 19)), 2200, 2204),
    ("rupay", frozenset((16,)), 60, 60),
    ("rupay", frozenset((16,)), 508, 508),
    ("troy", frozenset((16,)), 9792, 9792),
    ("elo", frozenset((16,)), 506699, 506778),
    ("elo", frozenset((16,)), 650901, 650978),
    ("maestro", frozenset((16, 18, 19)), 5018, 5018),
    *(
        ("maestro", frozenset(range(12, 20)), prefix, prefix)
        for prefix in (5018, 5020, 5038, 5893, 6304, 6759, 6761, 6762, 6763)
    ),
)


def has_valid_luhn_checksum(number: str) -> bool:
    """Return whether the number passes the Luhn check (ISO/IEC 7812-1 annex B)."""
    digits = [int(char) for char in reversed(number)]
    return (sum(digits[0::2]) + sum(sum(divmod(2 * digit, 10)) for digit in digits[1::2])) % 10 == 0


def find_card_numbers(raw: bytes) -> Iterator[SecretMatch]:
    """Find primary account numbers, written contiguously or in the usual digit groups."""
    for match in compile_re2_pattern(_DIGIT_SEQUENCE_PATTERN).finditer(raw):
        if match.group().isdigit():
            contiguous_card = (
                _match_card_number(raw, [match.span()], 1) if match.end() - match.start() < 20 else None
            )
            yield from (contiguous_card,) if contiguous_card else ()
            continue
        group_spans = [
            group_match.span()
            for group_match in compile_re2_pattern(_DIGIT_GROUP_PATTERN).finditer(
                raw, match.start(), match.end()
            )
        ]
        yield from _find_cards_in_digit_groups(raw, group_spans)


def _find_cards_in_digit_groups(raw: bytes, group_spans: list[tuple[int, int]]) -> Iterator[SecretMatch]:
    index = 0
    while index < len(group_spans):
        used_group_count = next(
            (
                group_count
                for group_count in (5, 4, 3, 2, 1)
                if (card := _match_card_number(raw, group_spans[index : index + group_count], group_count))
            ),
            0,
        )
        if used_group_count and card:
            yield card
        index += used_group_count or 1


def _match_card_number(
    raw: bytes, group_spans: list[tuple[int, int]], group_count: int
) -> SecretMatch | None:
    if len(group_spans) < group_count or (
        group_count > 1
        and tuple(group_end - group_start for group_start, group_end in group_spans)
        not in _CARD_GROUP_LENGTHS
    ):
        return None
    start, end = group_spans[0][0], group_spans[-1][1]
    if (
        group_count > 1
        and len({raw[previous_span[1] : next_span[0]] for previous_span, next_span in pairwise(group_spans)})
        > 1
    ):
        return None
    number = b"".join(raw[group_start:group_end] for group_start, group_end in group_spans).decode()
    brand = identify_card_brand(number) if 12 <= len(number) <= 19 else None
    if (
        brand is None
        or not has_valid_luhn_checksum(number)
        or len(set(number)) < 2
        or _is_part_of_non_card_value(raw, start, end, contiguous=group_count == 1)
    ):
        return None
    return SecretMatch(start, end, f"card-{brand}", RANK_FORMAT)


def _is_part_of_non_card_value(raw: bytes, start: int, end: int, *, contiguous: bool) -> bool:
    """Return whether the digits are part of a fraction, a hex string, a UUID, an id or a counter's value.

    A negative number and the value of a time field count too.
    """
    before, after = raw[max(0, start - 2) : start], raw[end : end + 2]
    if (before[-1:] in b"abcdefABCDEFxX" and before and not _is_preceded_by_word(raw, start)) or (
        after and after[:1] in b"abcdefABCDEF"
    ):
        return True
    if before[-1:] == b"." and before[:1].isdigit():
        return True
    if contiguous and (
        _has_identifier_prefix(raw, start) or (before[-1:] == b"-" and before[:1] in b"_=:,([")
    ):
        return True
    if not contiguous and (before[-1:] == b"-" or after[:1] == b"-"):
        return _is_inside_uuid(raw, start, end)
    if contiguous and compile_re2_pattern(_COUNTER_OR_TIME_KEY_PATTERN).search(
        raw[max(0, start - 40) : start]
    ):
        return True
    return b"-" in (before[-1:], after[:1]) and _is_inside_uuid(raw, start, end)


def _has_identifier_prefix(raw: bytes, start: int) -> bool:
    """Return whether the digits follow the prefix of an id, as in `blk_4713968111267226537` but not in
    `card_4111...`.
    """
    match = compile_re2_pattern(_IDENTIFIER_PREFIX_PATTERN).search(raw[max(0, start - 24) : start])
    return match is not None and compile_re2_pattern(_CARD_WORD_PATTERN).search(match.group()) is None


_IDENTIFIER_PREFIX_PATTERN = rb"[A-Za-z]+_-?$"
_CARD_WORD_PATTERN = rb"(?i:card|pan|cc|acc|num|visa|amex|master|debit|credit|pay)"


def _is_preceded_by_word(raw: bytes, start: int) -> bool:
    """Return whether the letters before the digits are a word or a prefix rather than hex digits.

    `card4111...` and track 1's `%B4111...` are cards, but `3fa4111...` is hex.
    """
    preceding_bytes = raw[max(0, start - 4) : start]
    return (
        preceding_bytes[-2:] == b"%B"
        or (len(preceding_bytes) == 4 and preceding_bytes.isalpha())
        or preceding_bytes[-2:-1] == b"\\"
    )


def _is_inside_uuid(raw: bytes, start: int, end: int) -> bool:
    window_start = max(0, start - 36)
    return any(
        window_start + match.start() <= start and end <= window_start + match.end()
        for match in compile_re2_pattern(_UUID_PATTERN).finditer(raw[window_start : end + 36])
    )


_IBAN_PATTERN = rb"[A-Z]{2}\d{2}(?:[ -]?[A-Z0-9]){11,40}"
_IBAN_LENGTH_BY_COUNTRY = {
    "AD": 24, "AE": 23, "AL": 28, "AT": 20, "AZ": 28, "BA": 20, "BE": 16, "BG": 22, "BH": 22, "BR": 29, "BY": 28, "CH": 21,
    "CR": 22, "CY": 28, "CZ": 24, "DE": 22, "DK": 18, "DO": 28, "EE": 20, "EG": 29, "ES": 24, "FI": 18, "FO": 18, "FR": 27,
    "GB": 22, "GE": 22, "GI": 23, "GL": 18, "GR": 27, "GT": 28, "HR": 21, "HU": 28, "IE": 22, "IL": 23, "IQ": 23, "IS": 26,
    "IT": 27, "JO": 30, "KW": 30, "KZ": 20, "LB": 28, "LC": 32, "LI": 21, "LT": 20, "LU": 20, "LV": 21, "LY": 25, "MC": 27,
    "MD": 24, "ME": 22, "MK": 19, "MR": 27, "MT": 31, "MU": 30, "NL": 18, "NO": 15, "PK": 24, "PL": 28, "PS": 29, "PT": 25,
    "QA": 29, "RO": 24, "RS": 22, "SA": 24, "SC": 31, "SD": 18, "SE": 24, "SI": 19, "SK": 24, "SM": 27, "ST": 25, "SV": 28,
    "TL": 23, "TN": 24, "TR": 26, "UA": 29, "VA": 22, "VG": 24, "XK": 20,
}  # fmt: skip


def find_ibans(raw: bytes) -> Iterator[SecretMatch]:
    """Find IBANs whose country code, length and check digits are consistent."""
    for match in compile_re2_pattern(_IBAN_PATTERN).finditer(raw):
        start = match.start()
        iban_length = _IBAN_LENGTH_BY_COUNTRY.get(raw[start : start + 2].decode(), 0)
        end = _find_valid_iban_end(raw, start, match.end(), iban_length)
        if (
            iban_length
            and end
            and not raw[end : end + 1].isalnum()
            and not raw[max(0, start - 1) : start].isalnum()
        ):
            yield SecretMatch(start, end, "iban", RANK_FORMAT)


def _find_valid_iban_end(raw: bytes, start: int, limit: int, iban_length: int) -> int:
    """Return the offset after `iban_length` letters and digits if they pass the mod 97 check, otherwise 0."""
    iban_chars = bytearray()
    for offset in range(start, limit):
        if raw[offset : offset + 1].isalnum():
            iban_chars.append(raw[offset])
        if len(iban_chars) == iban_length:
            rearranged = iban_chars[4:] + iban_chars[:4]
            return offset + 1 if int("".join(str(int(chr(byte), 36)) for byte in rearranged)) % 97 == 1 else 0
    return 0


RULES: tuple[Rule, ...] = (
    Rule("card", "ISO/IEC 7812; PCI DSS 3.4: at most first six and last four shown", (), find_card_numbers, ("pan=4242", "4242" * 2, "4242"),
         "ts_ns=4242424242424242 0.4242424242424242 order 4242424242424241"),
    Rule("iban", "ISO 13616 registry", (), find_ibans, ("to DE89", "3704 0044", " 0532 0130 00"), "DE89370400440532013001"),
)  # fmt: skip

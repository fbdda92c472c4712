"""Finds every word of a setting that may address something in the cluster, however it is spelled.

A guard uses this, so it errs towards too many words. `addresses` finds the likely hosts for a diagnosis.
The names follow Kubernetes' DNS specification (github.com/kubernetes/dns).
"""

from __future__ import annotations

import re
import socket
from collections.abc import Iterator
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address
from urllib.parse import unquote

from interlock.core.clusters.addresses import ADDRESS_VARIABLE_PATTERN, Setting, iter_setting_hosts

IpAddress = IPv4Address | IPv6Address
_WORD_PATTERN = re.compile(r"[\w.-]+")
_VARIABLE_PATTERN = re.compile(r"[$%]\w+")
# As an entry of its own, such as in NO_PROXY, the cluster's domain names no host.
_BARE_DOMAIN_PATTERN = re.compile(r"(?<![^\s,|*=])\.?(?:svc|(?:svc\.)?cluster\.local)\.?(?![^\s,|])")
# No host begins with a dot, so `.env.prod` is a file. After a variable or `+`, it is the rest of a host.
_DOT_FILE_PATTERN = re.compile(r"""(?<![^\s,/=:\[])(?<!\+\s)["']?(?:\.(?!svc\b|pod\b)[\w-]++){1,2}(?!\.)""")
_IPV4_PATTERN = re.compile(r"(?<![\d.])\d{1,4}(?:\.\d{1,4}){3}(?!\d)")
_IPV6_PATTERN = re.compile(r"(?<!\w)[0-9a-f]{0,4}:[0-9a-f]{0,4}:[0-9a-f:.]{0,45}+(?!\w)")
# The C library also accepts 167772169, 0xa000009 and 10.9. Only their place tells them from other numbers.
_NUMERIC_HOST = r"\d[\dxa-f.]{0,30}+"
_NUMERIC_HOST_PATTERN = re.compile(rf"(?:(?<=//)|(?<=@)){_NUMERIC_HOST}(?![\w-])|^{_NUMERIC_HOST}(?=:\d+$|$)")
_FIRST_ROUTED_ADDRESS = IPv4Address("1.0.0.0")


def iter_possible_addresses(setting: Setting) -> Iterator[str | IpAddress]:
    """Yield each IP address, and each host name in lower case and without a final dot."""
    text = unquote(setting.value).lower()
    host_text = _DOT_FILE_PATTERN.sub("", _BARE_DOMAIN_PATTERN.sub("", text))
    literal_text = _VARIABLE_PATTERN.sub("$", host_text)
    for word in _WORD_PATTERN.findall(literal_text):
        name = word.rstrip(".")
        if "." in name and not name.replace(".", "").isdigit():
            yield name
            # CoreDNS answers 10-1-0-7.NAMESPACE.pod with that address, in whichever namespace the pod runs.
            first_label = name.partition(".")[0]
            yield from _iter_ip_addresses(f"{first_label.replace('-', '.')} {first_label.replace('-', ':')}")
    yield from _iter_ip_addresses(text)
    for host in _NUMERIC_HOST_PATTERN.findall(text.strip()):
        if "//" in text or ADDRESS_VARIABLE_PATTERN.search(setting.key):
            yield from _iter_resolver_reading(host)
    yield from (host for host, _ in iter_setting_hosts(Setting(setting.key, text, "")) if "." not in host)


def parse_ip_address(text: str) -> IpAddress | None:
    """Return the address in the one form in which addresses are compared, or None."""
    try:
        address = ip_address(text)
    except ValueError:
        return None
    if isinstance(address, IPv6Address) and address.ipv4_mapped:
        return address.ipv4_mapped
    return address


def _iter_ip_addresses(text: str) -> Iterator[IpAddress]:
    spellings = []
    for dotted_text in _IPV4_PATTERN.findall(text):
        # A leading zero means octal to the C library, and nothing to Java.
        yield from _iter_resolver_reading(dotted_text)
        spellings.append(".".join(str(int(number)) for number in dotted_text.split(".")))
    for colon_text in _IPV6_PATTERN.findall(text):
        # Without brackets, the last group may be a port.
        spellings += [colon_text.rstrip("."), colon_text.rpartition(":")[0]]
    for address in filter(None, map(parse_ip_address, spellings)):
        if not (address.is_loopback or address.is_unspecified):
            yield address


def _iter_resolver_reading(host: str) -> Iterator[IPv4Address]:
    with suppress(OSError):
        address = IPv4Address(socket.inet_aton(host))
        if address >= _FIRST_ROUTED_ADDRESS and not address.is_loopback:
            yield address

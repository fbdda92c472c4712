"""Lets the layers below the chat surface ask who is in a channel."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass


@dataclass
class ChannelMembers:
    """`has_member` takes a channel's id and a person's id. Until the chat surface sets it, nobody is a member."""

    has_member: Callable[[str, str], bool] = lambda _channel, _person_id: False


def is_direct_channel(channel: str) -> bool:
    return channel.startswith("D")

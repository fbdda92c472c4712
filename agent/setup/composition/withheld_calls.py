"""Fails the tool calls that need a setting of an untrusted file, so that no other source answers in its place."""

from __future__ import annotations

from typing import Any

from interlock.core.settings import Settings
from interlock.core.settings.withheld import SettingKey
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.sources.logs.settings import PODS_SOURCE
from interlock.tools.tool import Args, Tool


def check_withheld_settings(
    settings: Settings, knowledge: KnowledgeBase, default_cluster: str, tool: Tool[Any], args: Args
) -> tuple[str, ...]:
    """Raise NeedsTrust if the call needs a withheld setting. Return a limit if it can search only some sources."""
    withheld = settings.withheld
    withheld.require_paths_inside()
    if not withheld.keys or not tool.systems:
        return ()
    section = tool.systems[0]
    keys = withheld.list_keys(section)
    name = getattr(args, "source", "") or getattr(args, "workspace", "")
    if section == "kubernetes" and hasattr(args, "cluster"):
        keys = withheld.list_keys("clusters", "named", args.cluster or default_cluster)
    elif section == "knowledge":
        keys = [*withheld.list_keys(section, "folders"), *withheld.list_keys(section, "sources")]
        if keys and knowledge.folders:
            return withheld.describe_keys(keys)
    elif section == "logs" and name == PODS_SOURCE:
        return ()
    elif section == "logs" and not name and settings.get_raw_value(section, "sources"):
        return withheld.describe_keys(keys)
    elif section == "terraform" and not hasattr(args, "workspace"):
        keys = withheld.list_keys(section, "rules")
    withheld.refuse_keys([key for key in keys if _affects_entry(key, name)])
    return ()


def _affects_entry(key: SettingKey, name: str) -> bool:
    return not name or key[2:] in ((), (name,))

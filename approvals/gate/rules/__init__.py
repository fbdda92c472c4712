"""The rules that a change must meet now: the effective policy, and the checks on approvers."""

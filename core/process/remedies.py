"""Says how to get a sandbox on this system."""

from __future__ import annotations

from interlock.core.process.scratch import find_seatbelt_program

REMEDY = "install the packages bubblewrap (0.8 or newer) and util-linux, and allow user namespaces"
LANDLOCK_REMEDY = (
    "use Linux 5.13 or newer with Landlock switched on, and with kernel.yama.ptrace_scope below 2"
)
_APPARMOR_ERRORS = ("Failed RTM_NEWADDR", "setting up uid map")
"""What bubblewrap prints where AppArmor restricts user namespaces, as Ubuntu does since 23.10."""
_APPARMOR_REMEDY = (
    "AppArmor probably restricts bubblewrap; on Ubuntu, load its profile: `sudo apt install apparmor-profiles && "
    "sudo cp /usr/share/apparmor/extra-profiles/bwrap-userns-restrict /etc/apparmor.d/ && "
    "sudo apparmor_parser -r /etc/apparmor.d/bwrap-userns-restrict`"
)
_SEATBELT_REMEDY = (
    "macOS cannot nest sandboxes, so start Interlock outside any other sandbox, or else in a Linux container"
)


def suggest_sandbox_remedy(problem: str) -> str:
    """Return the remedy for a problem, which quotes the error of the sandbox's program."""
    if find_seatbelt_program():
        return _SEATBELT_REMEDY
    if any(error in problem for error in _APPARMOR_ERRORS):
        return _APPARMOR_REMEDY
    return f"{REMEDY}; or {LANDLOCK_REMEDY}"

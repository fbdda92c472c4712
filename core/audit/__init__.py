"""Provides the audit log: a hash chain of all questions, reads, requests and decisions.

Signed checkpoints, stored in a separate location, seal the chain.

`chain` defines the format, and `log` writes and verifies it. `checkpoint` and `checkpoint_stores` seal it.
`spool` buffers records while the store fails. `pseudonyms` stores names separately. `formats` and `push`
export the log to other systems.
"""

from interlock.core.audit.chain import Record, Verification
from interlock.core.audit.log import AuditLog

__all__ = ["AuditLog", "Record", "Verification"]

"""Takes rows from the inbox without a dispatcher."""


def lease_next_delivery(inbox, kinds):
    ready_ids = [entry.id for entry in inbox.list_queue_entries() if entry.kind in kinds and entry.is_ready]
    return next(filter(None, map(inbox.lease_delivery, ready_ids)), None)

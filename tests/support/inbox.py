"""Takes rows from the inbox without a dispatcher."""


def lease_next_delivery(inbox, kinds):
    with inbox._store.read() as connection:
        entries = inbox.list_queue_entries(connection)
    ready_ids = [entry.id for entry in entries if entry.kind in kinds and entry.is_ready]
    return next(filter(None, map(inbox.lease_delivery, ready_ids)), None)

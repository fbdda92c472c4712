"""The parts that traces, databases and queues share: settings, access, digests and the removal of values."""

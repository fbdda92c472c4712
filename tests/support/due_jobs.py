"""Runs a worker's due jobs in the test's own thread."""

from interlock.core.messaging.leased_jobs import run_next_job


def run_due_jobs(work):
    """Return the names of the service's jobs that ran, including those that failed."""
    work._create_jobs()
    return [kind.name for kind in work._kinds if run_next_job(kind, work._runtime.store, work._clock)]


def run_next_second_look(worker):
    """Investigate one symptom that has outlasted its fix. Return whether one was due."""
    return run_next_job(worker._second_look_kind, worker._runtime.store, worker._clock)


def run_next_advice(worker):
    """Advise on one proposal. Return whether one was due."""
    worker._create_jobs()
    return run_next_job(worker._kind, worker._runtime.store, worker._clock)

"""Registers the handlers, and runs them through Tailrace's inbox, so that the writes of a job commit once."""
from dataclasses import dataclass
from typing import Any, Callable

from django.db import transaction

from .client import select, state_of

INBOX = "jobqueue"

handlers = {}


class Cancelled(Exception):
    pass


@dataclass(frozen=True)
class Job:
    id: str
    name: str
    payload: Any

    def raise_if_cancelled(self):
        """Ends a long job that is no longer wanted, and rolls back its writes."""
        found = state_of(self.id)
        if found and (found.cancel_requested or found.state == "CANCELLED"):
            raise Cancelled(f"{self.name} was cancelled")


@dataclass(frozen=True)
class Handler:
    function: Callable[[Job], None]
    background: bool


def handler(name, *, background=False):
    """Registers a function for the jobs of a name. With `background`, a job runs in a thread and outlives its request."""

    def register(function):
        handlers[name] = Handler(function, background)
        return function

    return register


def begin(job):
    """Returns RUN, DONE or RUNNING. After RUN, others get RUNNING until this transaction or its process ends."""
    return select("SELECT tailrace.begin_delivery(%s, %s)", INBOX, job.id)[0]


@transaction.atomic
def run_once(job, on_start=lambda: None):
    """Runs the job unless it is done or running. Returns what `begin` has found."""
    found = begin(job)
    if found == "RUN":
        on_start()
        handlers[job.name].function(job)
        select("SELECT tailrace.complete_delivery(%s, %s)", INBOX, job.id)
    return found

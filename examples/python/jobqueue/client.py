"""Inserts, reads and cancels jobs, which Tailrace calls commands. Each function runs in the caller's transaction."""
import json
from collections import namedtuple

from django.db import connection

State = namedtuple("State", "state attempts cancel_requested")


def select(sql, *parameters):
    with connection.cursor() as cursor:
        cursor.execute(sql, parameters)
        return cursor.fetchone()


def enqueue(name, payload=None, *, key=None, max_attempts=None, on_dead=None):
    """Inserts a job and returns its id. Jobs with the same key run one at a time, in order.

    `on_dead` names a job that Tailrace inserts if it gives this one up.
    """
    headers = json.dumps({"tailrace.on-dead": on_dead}) if on_dead else None
    # The application's role may not read the table, so RETURNING needs this view.
    return select(
        """INSERT INTO tailrace.internal_command_insert (command_name, payload, ordering_key, max_attempts, headers)
           VALUES (%s, %s, %s, %s, %s) RETURNING id""",
        name, json.dumps({} if payload is None else payload), key, max_attempts, headers,
    )[0]


def state_of(job_id):
    """Returns the job's State, or None if the job is unknown or was purged."""
    row = select("SELECT state, attempts, cancel_requested FROM tailrace.command_state(%s)", job_id)
    return row and State(*row)


def cancel(job_id):
    """Returns OK if the job was waiting, REQUESTED if it is running, and NOT_PENDING if it has ended."""
    return select("SELECT tailrace.request_cancel(%s)", job_id)[0]

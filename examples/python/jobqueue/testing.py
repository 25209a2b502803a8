"""Runs jobs in a test, without Tailrace's parts, Kafka or a web server."""
from django.db import connection

from .handlers import Job, run_once


def run_jobs(name=None):
    """Runs the due jobs, or those of a name, and the jobs that they insert. Returns their names.

    Each job runs once, in the test's thread, and its exception fails the test. It stays WAITING, because only Tailrace's
    executor completes a job.
    """
    names = []
    while ran := [job.name for job in due_jobs() if name in (None, job.name) and run_once(job) == "RUN"]:
        names += ran
    return names


def due_jobs():
    with connection.cursor() as cursor:
        cursor.execute(
            """SELECT id::text, command_name, payload FROM tailrace.internal_command
               WHERE status = 'PENDING' AND run_at <= clock_timestamp() ORDER BY id"""
        )
        return [Job(*row) for row in cursor]

"""Runs a job in a thread of the web server's worker, while Tailrace asks again and again whether it has ended."""
import logging
import threading

from django.db import connection, transaction

from .handlers import Cancelled, begin, run_once
from .models import BackgroundRun

logger = logging.getLogger(__name__)

# For each process. A running job holds a database connection.
free_threads = threading.BoundedSemaphore(2)


class Failed(Exception):
    pass


def start_or_poll(job):
    """Starts the job at the first request. Returns RUNNING, DONE, or BUSY if no thread is free.

    Raises Failed once for each run that has ended without a commit, so that the run uses an attempt.
    """
    with transaction.atomic():
        found = begin(job)
        if found == "RUNNING":
            return found
        ended = BackgroundRun.objects.filter(pk=job.id).first()
        BackgroundRun.objects.filter(pk=job.id).delete()
    if found != "RUN":
        return found
    job.raise_if_cancelled()
    if ended:
        raise Failed(ended.error)
    BackgroundRun.objects.create(pk=job.id)
    if not free_threads.acquire(blocking=False):
        BackgroundRun.objects.filter(pk=job.id).delete()
        return "BUSY"
    started = threading.Event()
    threading.Thread(target=work, args=(job, started), name=f"job-{job.id}").start()
    # Until the thread has begun, the next request would take it for one that has ended.
    started.wait()
    return "RUNNING"


def work(job, started):
    try:
        run_once(job, on_start=started.set)
    except Exception as error:
        if not isinstance(error, Cancelled):
            logger.exception("The job %s has failed", job.id)
        BackgroundRun.objects.filter(pk=job.id).update(error=repr(error))
    finally:
        started.set()
        free_threads.release()
        connection.close()

"""Jobs that take a given time and record it. The records are in a file, so they outlast a rollback and a kill."""
import json
import os
import time
import uuid

from jobqueue import handler
from shop.models import Order

RECORDS = "records.jsonl"


def record(kind, job_id, **details):
    with open(RECORDS, "a") as file:
        file.write(json.dumps({"kind": kind, "job": str(job_id), "at": time.monotonic(), **details}) + "\n")


def record_requests(get_response):
    """Records each request, because the inbox would hide one that is repeated."""

    def middleware(request):
        if "webhook-id" in request.headers:
            record("request", request.headers["webhook-id"])
        return get_response(request)

    return middleware


def work(job):
    run, end = uuid.uuid4().hex, time.monotonic() + job.payload["seconds"]
    # A killed run cannot record its end, so each run keeps saying that it is alive.
    while True:
        record("alive", job.id, run=run, key=job.payload["key"], pid=os.getpid())
        if time.monotonic() >= end:
            break
        time.sleep(0.1)
    # Only now, so that a cancelled job goes on for a while, as one in a long step would.
    job.raise_if_cancelled()
    Order.objects.create(item=job.id)


for name in ("shop.work-a", "shop.work-b", "shop.work-c", "shop.work"):
    handler(name)(work)
handler("shop.work-long", background=True)(work)


@handler("shop.work-died")
def died(job):
    record("death", job.payload["id"], reason=job.payload["reason"])

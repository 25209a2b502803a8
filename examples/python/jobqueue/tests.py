import base64
import os
import tempfile
import threading
import time
import uuid
from pathlib import Path
from unittest import mock

from django.test import TransactionTestCase

from .handlers import Handler, handlers
from .views import sign


class WebhookTest(TransactionTestCase):
    """Posts as Tailrace does. The jobs commit, because a background job has a connection of its own."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.secret = Path(folder.name, "secret")
        self.secret.write_text("whsec_" + base64.b64encode(os.urandom(32)).decode())
        self.work = mock.Mock()
        registered = mock.patch.dict(handlers, short=Handler(self.work, False), long=Handler(self.work, True))
        registered.start()
        self.addCleanup(registered.stop)
        self.addCleanup(self.await_threads)
        self.job_id = uuid.uuid4()

    def post(self, name, *, job_id=None, age=0, body=b"{}"):
        job_id, timestamp = str(job_id or self.job_id), int(time.time()) - age
        with self.settings(WEBHOOK_SECRET_FILE=self.secret):
            return self.client.post(
                "/jobs", body, "application/json", HTTP_CE_TYPE=name, HTTP_WEBHOOK_ID=job_id,
                HTTP_WEBHOOK_TIMESTAMP=str(timestamp), HTTP_WEBHOOK_SIGNATURE="v1,other " + sign(job_id, timestamp, b"{}"),
            )

    def block_work(self):
        """Makes the jobs run until the returned event is set."""
        may_end = threading.Event()
        self.addCleanup(may_end.set)
        self.work.side_effect = lambda job: may_end.wait()
        return may_end

    def await_threads(self):
        for thread in threading.enumerate():
            if thread.name.startswith("job-"):
                thread.join()

    def test_request_needs_a_recent_signature_of_its_body(self):
        self.assertEqual(self.client.post("/jobs").status_code, 401)
        self.assertEqual(self.post("short", body=b"[]").status_code, 401)
        self.assertEqual(self.post("short", age=600).status_code, 401)
        self.work.assert_not_called()

    def test_unknown_job_waits(self):
        self.assertEqual(self.post("unknown").status_code, 503)

    def test_repeated_request_runs_once(self):
        self.assertEqual([self.post("short").status_code for _ in range(2)], [204, 204])
        self.work.assert_called_once()

    def test_background_job_snoozes_until_it_has_committed(self):
        may_end = self.block_work()
        self.assertEqual([self.post("long")["Tailrace-Snooze"] for _ in range(2)], ["2", "2"])
        may_end.set()
        self.await_threads()
        self.assertEqual(self.post("long").status_code, 204)
        self.work.assert_called_once()

    def test_third_background_job_waits(self):
        self.block_work()
        self.assertEqual([self.post("long", job_id=uuid.uuid4()).status_code for _ in range(3)], [202, 202, 429])

    def test_failed_background_job_is_reported_and_then_retried(self):
        self.work.side_effect = [ValueError("no teapot"), None]
        with self.assertLogs("jobqueue"):
            self.post("long")
            self.await_threads()
        self.assertContains(self.post("long"), "no teapot", status_code=500)
        self.assertEqual(self.post("long").status_code, 202)
        self.await_threads()
        self.assertEqual(self.post("long").status_code, 204)

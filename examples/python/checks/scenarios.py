"""What must hold for the shop behind gunicorn and nginx, with Tailrace's defaults. Started by ../check."""
import json
import os
import re
import signal
import sys
import time
import unittest
import urllib.request
from collections import Counter, defaultdict
from dataclasses import dataclass

import django
from django.db import transaction

from jobqueue import cancel, enqueue, state_of
from jobqueue.client import select

from .servers import PASSWORD, PROXY_TIMEOUT, WORKER_TIMEOUT, Servers, as_administrator

servers = Servers()


def setUpModule():
    unittest.addModuleCleanup(servers.close)
    try:
        servers.start_all()
    except Exception:
        servers.print_logs()
        raise
    # The scenarios use the application's own functions and role.
    os.environ.update(DJANGO_SETTINGS_MODULE="shop.settings", PGUSER="django")
    django.setup()


@dataclass
class Run:
    job: str
    key: str
    pid: int
    start: float
    end: float


def lines_of(name):
    return (servers.folder / name).read_text().split("\n")[:-1]


def records(kind):
    return [record for record in map(json.loads, lines_of("records.jsonl")) if record["kind"] == kind]


def all_runs():
    """Returns the runs in the order of their starts."""
    runs = {}
    for record in records("alive"):
        at = record["at"]
        runs.setdefault(record["run"], Run(record["job"], record["key"], record["pid"], at, at)).end = at
    return sorted(runs.values(), key=lambda run: run.start)


def answered(status):
    """Counts for each job how often nginx has given that answer."""
    return Counter(line.split()[1] for line in lines_of("answers.log") if line.startswith(f"{status} "))


def call(path, form=None):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(servers.url + path, form) as response:
        return json.load(response)


class Scenarios(unittest.TestCase):
    def setUp(self):
        self.keys = defaultdict(list)

    def run(self, result):
        before = len(result.failures + result.errors)
        super().run(result)
        if len(result.failures + result.errors) > before:
            servers.print_logs()

    def add(self, name, seconds, key="key", **options):
        key = f"{self._testMethodName}-{key}"
        job = str(enqueue(name, {"seconds": seconds, "key": key}, key=key, **options))
        self.keys[key].append(job)
        return job

    def jobs(self):
        return [job for jobs in self.keys.values() for job in jobs]

    def await_start(self, job):
        return servers.until("the job starts", lambda: next((run for run in all_runs() if run.job == job), None))

    def assert_outcomes(self, exceptions=None):
        """Waits for the jobs. Each must start once, complete and commit once, unless it has another (starts, state)."""
        for job in self.jobs():
            servers.until("all jobs have ended", lambda: state_of(job).state in ("COMPLETED", "DEAD", "CANCELLED"))
        # Tailrace may have ended a job that still runs.
        servers.until("no job runs", lambda: all(run.end < time.monotonic() - 2 for run in all_runs()))
        runs = all_runs()

        for key, jobs in self.keys.items():
            of_key = [run for run in runs if run.key == key]
            for earlier, later in zip(of_key, of_key[1:]):
                self.assertLess(earlier.end, later.start, f"Two runs of {key} overlapped.")
                self.assertLessEqual(jobs.index(earlier.job), jobs.index(later.job), f"{key} lost its order.")
        starts = Counter(run.job for run in runs)
        expected = {job: (1, "COMPLETED") for job in self.jobs()} | (exceptions or {})
        found = {job: (starts[job], state_of(job).state) for job in expected}
        self.assertEqual(Counter(found[job] for job in found if found[job] != expected[job]), Counter(), "(starts, state)")
        for job, (_, state) in expected.items():
            commits, = select("SELECT count(*) FROM shop_order WHERE item = %s", job)
            self.assertEqual(commits, 1 if state == "COMPLETED" else 0, f"The commits of a job that is {state}.")
        self.report(f"{len(found)} jobs, {sum(starts[job] for job in found)} starts, no overlap")

    def assert_no_attempt_used(self):
        self.assertEqual({state_of(job).attempts for job in self.jobs()}, {0}, "The attempts that the jobs have used.")

    def report(self, text):
        print(f"{text} ... ", end="", file=sys.stderr, flush=True)

    def without_worker_timeout(self):
        """A request can reach the proxy's timeout only if gunicorn does not kill its worker first."""
        servers.start_gunicorn("--timeout=0")
        self.addCleanup(servers.start_gunicorn)

    def test_backlog_does_not_drown_three_workers(self):
        with transaction.atomic():
            for number in range(90):
                self.add(f"shop.work-{'abc'[number % 3]}", 2, key=number // 2)
        self.assert_outcomes()
        requests = sum(record["job"] in self.jobs() for record in records("request"))
        self.assertEqual(requests, 90, "The requests for 90 jobs.")
        self.assert_no_attempt_used()

    def test_background_job_outlasts_proxy(self):
        self.add("shop.work-long", PROXY_TIMEOUT * 5 / 3, max_attempts=1)
        self.add("shop.work", 0)
        self.assert_outcomes()
        self.assert_no_attempt_used()

    def test_request_outlasts_proxy(self):
        self.without_worker_timeout()
        job = self.add("shop.work", PROXY_TIMEOUT * 5 / 3)
        self.add("shop.work", 0)
        self.assert_outcomes()
        self.assertEqual(answered(504)[job], 1)

    def test_cancelled_background_job_keeps_its_key(self):
        job = self.add("shop.work-long", 10, on_dead="shop.work-died")
        self.add("shop.work", 0)
        servers.until("the job has snoozed", lambda: answered(202)[job])
        time.sleep(1)  # to cancel between two requests, which is the harder case
        self.assertEqual(cancel(job), "REQUESTED")
        self.assert_outcomes({job: (1, "CANCELLED")})
        self.assertNotIn(job, [death["job"] for death in records("death")])

    def test_cancelled_request_keeps_its_key_beyond_proxy(self):
        self.without_worker_timeout()
        job = self.add("shop.work", PROXY_TIMEOUT + 5)
        self.add("shop.work", 0)
        self.await_start(job)
        self.assertEqual(cancel(job), "REQUESTED")
        self.assert_outcomes({job: (1, "CANCELLED")})
        self.assertEqual(answered(504)[job], 1)

    def test_job_of_killed_worker_runs_again(self):
        for name in ("shop.work", "shop.work-long"):
            self.keys.clear()
            job = self.add(name, 4, key=name)
            self.add("shop.work", 0, key=name)
            os.kill(self.await_start(job).pid, signal.SIGKILL)
            self.assert_outcomes({job: (2, "COMPLETED")})

    def test_job_that_gunicorn_kills_dies_and_tells_the_application(self):
        job = self.add("shop.work", WORKER_TIMEOUT * 4 / 3, max_attempts=1, on_dead="shop.work-died")
        self.add("shop.work", 0, key="other")  # The dead job stops its own key.
        deaths = servers.until("the application is told", lambda: [d for d in records("death") if d["job"] == job])
        # Depending on its version, gunicorn answers 500, or closes the connection, which uses no attempt the first time.
        self.assert_outcomes({job: (2 if answered(502)[job] else 1, "DEAD")})
        self.assertEqual([death["reason"] for death in deaths], ["retries-exhausted"])

    def test_redirect_kills_no_backlog(self):
        redirect = servers.folder / "redirect"
        redirect.touch()
        try:
            with transaction.atomic():
                jobs = [self.add("shop.work", 0, key=number // 2, max_attempts=1) for number in range(200)]
            servers.until(
                "a job is redirected twice, or has died",
                lambda: max(answered(301).values(), default=0) > 1 or state_of(jobs[0]).state == "DEAD",
            )
        finally:
            redirect.unlink()
        self.assert_outcomes()
        self.report(f"{sum(answered(301).values())} redirects")

    def test_shop_ships_and_exports(self):
        order = call("/orders", b"item=teapot")["order"]
        export = f"/exports/{call('/exports', b'')['export']}"
        servers.until("the export runs", lambda: call(export)["state"] != "WAITING")
        servers.until("the export has ended", lambda: call(export)["state"] != "RUNNING")
        self.assertEqual(call(export)["state"], "COMPLETED")
        self.assertIn(f"{order} teapot\n", call(export)["lines"])
        servers.until("the order is shipped", lambda: select("SELECT shipped FROM shop_order WHERE id = %s", order)[0])

    def test_own_tests_pass_without_a_slot(self):
        with servers.stock_postgres() as port:
            stock = {"port": port, "dbname": "postgres"}
            self.assertEqual(as_administrator("SHOW wal_level", **stock), ("replica",))
            as_administrator(f"CREATE ROLE django LOGIN CREATEDB PASSWORD '{PASSWORD}'", **stock)
            as_administrator("CREATE DATABASE shop OWNER django", **stock)
            variables = {"PGPORT": str(port), "PGDATABASE": "shop", "DJANGO_SETTINGS_MODULE": "shop.settings"}
            servers.manage("migrate", **variables)
            servers.manage("makemigrations", "--check", "--dry-run", **variables)
            # The tests get a second database on that server.
            summary = servers.manage("test", **variables).stderr
            self.assertRegex(summary, r"Ran [1-9]\d* tests")
            self.assertEqual(as_administrator("SELECT count(*) FROM pg_replication_slots", **stock), (0,))
        self.report(re.search(r"Ran \d+ tests", summary)[0])

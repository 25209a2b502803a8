"""Starts the programs of the check in a copy of the example. PostgreSQL and Kafka are those of examples/run."""
import base64
import contextlib
import os
import shutil
import socket
import string
import subprocess
import sys
import tempfile
import time
from pathlib import Path

import psycopg2

DEFAULT_TIMEOUTS = os.environ.get("SERVER_TIMEOUTS") == "default"
WORKER_TIMEOUT, PROXY_TIMEOUT = (30, 60) if DEFAULT_TIMEOUTS else (12, 15)

EXAMPLE = Path(__file__).resolve().parent.parent
TAILRACE = os.environ["TAILRACE"]


class NginxTemplate(string.Template):
    delimiter = "@"
# The generated password of dev also serves the check's role and its second PostgreSQL.
PASSWORD = os.environ["PGPASSWORD"]


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


def is_listening(port):
    with socket.socket() as client:
        return client.connect_ex(("127.0.0.1", port)) == 0


def as_administrator(sql, **address):
    with contextlib.closing(psycopg2.connect(**{"dsn": "", "user": "postgres", **address})) as database:
        database.autocommit = True
        cursor = database.cursor()
        cursor.execute(sql)
        return cursor.description and cursor.fetchone()


class Servers:
    def __init__(self):
        self.folder = Path(tempfile.mkdtemp(prefix="tailrace-python-"))
        self.processes = {}
        self.port, self.upstream = free_port(), free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.environment = {
            "TAILRACE_JAVA_OPTS": os.environ.get("QUICK_START", ""),
            **os.environ,
            "DJANGO_SETTINGS_MODULE": "checks.settings",
            "PGUSER": "django",
            "SHOP_URL": self.url,
        }

    def start_all(self):
        shutil.copytree(EXAMPLE, self.folder, dirs_exist_ok=True)
        (self.folder / "records.jsonl").touch()
        (self.folder / "webhook-secret").write_text("whsec_" + base64.b64encode(os.urandom(32)).decode())
        script = self.run(TAILRACE, "db", "script", "--only", "tables").stdout
        (self.folder / "jobqueue/migrations/tailrace.sql").write_text(script, encoding="utf-8")
        # As in production, the application has only the rights that --grant-to gives.
        as_administrator(f"CREATE ROLE django LOGIN PASSWORD '{PASSWORD}'; CREATE SCHEMA AUTHORIZATION django")
        self.run(TAILRACE, "db", "migrate", "--grant-to", "django")
        self.start("executor", TAILRACE, "run", "executor", "--config", "tailrace.yml")
        self.manage("migrate")
        self.start_gunicorn()
        self.start_nginx()

    def start_gunicorn(self, *options):
        self.stop("gunicorn")
        timeout = [] if DEFAULT_TIMEOUTS else [f"--timeout={WORKER_TIMEOUT}"]
        # Without --preload, a busy machine would spend the short timeout on importing Django.
        options = ("--workers=3", "--preload", f"--bind=127.0.0.1:{self.upstream}", *timeout, *options)
        self.start("gunicorn", sys.executable, "-m", "gunicorn", "shop.wsgi", *options)
        self.until("gunicorn listens", lambda: is_listening(self.upstream))

    def start_nginx(self):
        configuration = NginxTemplate((EXAMPLE / "checks/nginx.conf").read_text().partition("\n")[2]).substitute(
            user="user root;" if os.getuid() == 0 else "",  # others cannot enter the folder
            timeout="" if DEFAULT_TIMEOUTS else f"proxy_read_timeout {PROXY_TIMEOUT}s;",
            port=self.port, upstream=self.upstream, folder=self.folder,
        )
        (self.folder / "nginx.conf").write_text(configuration)
        self.start("nginx", "nginx", "-p", f"{self.folder}/", "-c", "nginx.conf")
        self.until("nginx listens", lambda: is_listening(self.port))

    @contextlib.contextmanager
    def stock_postgres(self):
        """Runs a new cluster with PostgreSQL's default settings, from the programs of dev, and gives its port."""
        programs, = as_administrator("SELECT setting FROM pg_config WHERE name = 'BINDIR'")
        port = free_port()
        with tempfile.TemporaryDirectory(prefix="tailrace-python-") as data:
            unprivileged = []
            if os.getuid() == 0 and subprocess.run(["sh", "-c", "unshare -U true"], capture_output=True).returncode == 0:
                unprivileged = ["unshare", "-U"]
            elif os.getuid() == 0:
                os.chown(data, 65534, 65534)
                unprivileged = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
            control = [*unprivileged, f"{programs}/pg_ctl", "--pgdata", data]
            with tempfile.NamedTemporaryFile("w") as password:
                print(PASSWORD, file=password, flush=True)
                os.chown(password.name, os.stat(data).st_uid, -1)
                login = f"--username=postgres --auth=scram-sha-256 --pwfile={password.name}"
                self.run(*control, "init", "-o", f"{login} --encoding=UTF8 --no-locale --no-sync", cwd=data)
            self.run(*control, "start", "--log", f"{data}/log", "-o", f"-p {port} -h 127.0.0.1 -k {data}", cwd=data)
            try:
                yield port
            finally:
                self.run(*control, "stop", "--mode", "immediate", cwd=data)

    def manage(self, *arguments, **variables):
        return self.run(sys.executable, "manage.py", *arguments, **variables)

    def run(self, *command, cwd=None, **variables):
        result = subprocess.run(
            command, cwd=cwd or self.folder, env={**self.environment, **variables}, capture_output=True, encoding="utf-8"
        )
        assert result.returncode == 0, f"{command} failed:\n{result.stdout}{result.stderr}"
        return result

    def start(self, name, *command):
        with open(self.folder / f"{name}.out", "a") as log:
            self.processes[name] = subprocess.Popen(command, cwd=self.folder, env=self.environment, stdout=log, stderr=log)

    def until(self, what, condition):
        """Returns the condition's first true value."""
        deadline = time.monotonic() + 600
        while not (value := condition()):
            for name, process in self.processes.items():
                assert process.poll() is None, f"The process {name} has ended."
            assert time.monotonic() < deadline, f"Gave up waiting until {what}."
            time.sleep(0.3)
        return value

    def print_logs(self):
        for log in sorted(self.folder.glob("*.out")):
            print(f"\n{log.stem} logged:", *log.read_text().splitlines()[-20:], sep="\n", file=sys.stderr)

    def stop(self, name):
        if process := self.processes.pop(name, None):
            process.terminate()
            process.wait()

    def close(self):
        # An executor that stops cleanly leaves its group, so the next example's need not wait for it.
        for name in list(self.processes):
            self.stop(name)
        shutil.rmtree(self.folder)

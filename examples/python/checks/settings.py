"""The shop's settings, with the jobs and records of the check."""
from shop.settings import *  # noqa: F403

INSTALLED_APPS = [*INSTALLED_APPS, "checks"]  # noqa: F405
MIDDLEWARE = ["checks.jobs.record_requests"]

from django.db import models


class BackgroundRun(models.Model):
    """A job that was started in a thread, and has neither committed nor been reported as failed."""

    id = models.UUIDField(primary_key=True)
    error = models.TextField(default="the job's process has ended")

from django.db import models


class Order(models.Model):
    item = models.TextField()
    shipped = models.BooleanField(default=False)


class Export(models.Model):
    """The result of an export. It has the id of its job."""

    id = models.UUIDField(primary_key=True)
    lines = models.TextField(blank=True)
    failure = models.TextField(blank=True)

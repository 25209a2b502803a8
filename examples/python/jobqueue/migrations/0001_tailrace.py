"""Installs Tailrace's tables, without a replication slot. It changes nothing in a database that already has them."""
from pathlib import Path

from django.core.management import CommandError
from django.db import migrations

SCRIPT = Path(__file__).with_name("tailrace.sql")
if not SCRIPT.exists():
    raise CommandError(f"Tailrace's schema is missing. Write it with: tailrace db script --only tables > {SCRIPT}")


class Migration(migrations.Migration):
    operations = [migrations.RunSQL(SCRIPT.read_text(encoding="utf-8"))]

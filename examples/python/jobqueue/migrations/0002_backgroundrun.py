from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("jobqueue", "0001_tailrace")]

    operations = [
        migrations.CreateModel(
            name="BackgroundRun",
            fields=[
                ("id", models.UUIDField(primary_key=True, serialize=False)),
                ("error", models.TextField(default="the job's process has ended")),
            ],
        ),
    ]

from django.apps import AppConfig
from django.utils.module_loading import autodiscover_modules


class JobQueueConfig(AppConfig):
    name = "jobqueue"

    def ready(self):
        autodiscover_modules("jobs")

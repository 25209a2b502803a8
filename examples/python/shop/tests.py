from unittest import mock

from django.test import TestCase

from jobqueue import enqueue
from jobqueue.testing import run_jobs

from .models import Order


class OrderTest(TestCase):
    def test_order_is_shipped(self):
        self.client.post("/orders", {"item": "teapot"})
        self.assertFalse(Order.objects.get().shipped)

        self.assertEqual(run_jobs(), ["shop.ship-order"])
        self.assertTrue(Order.objects.get().shipped)


class ExportTest(TestCase):
    def setUp(self):
        self.export = self.client.post("/exports").json()["export"]

    def shown(self, field):
        return self.client.get(f"/exports/{self.export}").json()[field]

    @mock.patch("time.sleep")
    def test_export_lists_orders(self, sleep):
        order = Order.objects.create(item="teapot")
        run_jobs()
        self.assertEqual(self.shown("lines"), f"{order.pk} teapot\n")

    def test_cancelled_export_does_not_run(self):
        self.assertEqual(self.shown("state"), "WAITING")
        self.client.post(f"/exports/{self.export}/cancel")
        self.assertEqual(self.shown("state"), "CANCELLED")
        self.assertEqual(run_jobs(), [])

    def test_dead_export_shows_its_reason(self):
        enqueue("shop.export-failed", {"id": self.export, "reason": "retries-exhausted"})
        run_jobs("shop.export-failed")
        self.assertEqual(self.shown("failure"), "retries-exhausted")

"""The shop's jobs. Each runs in a transaction, whose writes commit once."""
import time

from jobqueue import handler

from .models import Export, Order


@handler("shop.ship-order")
def ship_order(job):
    Order.objects.filter(pk=job.payload["order"]).update(shipped=True)


@handler("shop.export-orders", background=True)
def export_orders(job):
    for _ in range(10):
        time.sleep(1)  # stands for work that takes longer than a request may
        job.raise_if_cancelled()
    lines = "".join(f"{order.pk} {order.item}\n" for order in Order.objects.order_by("pk"))
    Export.objects.filter(pk=job.id).update(lines=lines)


@handler("shop.export-failed")
def export_failed(job):
    """Tailrace inserts this job when it gives an export up, even if the export's process was killed."""
    Export.objects.filter(pk=job.payload["id"]).update(failure=job.payload["reason"])

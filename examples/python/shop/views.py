"""Stands for your own pages. These have no login and do not validate their input."""
from django.db import transaction
from django.http import JsonResponse
from django.shortcuts import get_object_or_404
from django.views.decorators.http import require_GET, require_POST

from jobqueue import cancel, enqueue, state_of

from .models import Export, Order


@require_POST
@transaction.atomic
def place_order(request):
    # The order and its job commit together, or not at all.
    order = Order.objects.create(item=request.POST["item"])
    enqueue("shop.ship-order", {"order": order.pk}, key=f"order-{order.pk}")
    return JsonResponse({"order": order.pk}, status=201)


@require_POST
@transaction.atomic
def start_export(request):
    # All exports share a key, so they run one at a time.
    job_id = enqueue("shop.export-orders", key="exports", on_dead="shop.export-failed")
    Export.objects.create(pk=job_id)
    return JsonResponse({"export": job_id}, status=201)


@require_GET
def show_export(request, pk):
    export = get_object_or_404(Export, pk=pk)
    job = state_of(pk)
    return JsonResponse({"state": job and job.state, "lines": export.lines, "failure": export.failure})


@require_POST
def cancel_export(request, pk):
    export = get_object_or_404(Export, pk=pk)
    return JsonResponse({"result": cancel(export.pk)})

from django.urls import path

from jobqueue.views import webhook

from . import views

urlpatterns = [
    path("orders", views.place_order),
    path("exports", views.start_export),
    path("exports/<uuid:pk>", views.show_export),
    path("exports/<uuid:pk>/cancel", views.cancel_export),
    path("jobs", webhook),
]

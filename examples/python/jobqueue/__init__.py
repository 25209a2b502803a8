"""Connects Django with Tailrace. Copy this app into your project, and put your handlers into a module named `jobs`."""
from .client import cancel, enqueue, state_of
from .handlers import handler

__all__ = ["cancel", "enqueue", "handler", "state_of"]

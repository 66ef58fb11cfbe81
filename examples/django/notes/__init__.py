"""Notes with attachments. Importing the Celery application here lets the views send it jobs."""

from .celery import app as celery_app

__all__ = ["celery_app"]

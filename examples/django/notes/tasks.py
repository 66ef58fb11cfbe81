import hashlib

from celery import shared_task

from .models import Note


@shared_task
def compute_checksum(note_id: int) -> None:
    note = Note.objects.get(pk=note_id)
    with note.attachment.open() as file:
        note.checksum = hashlib.file_digest(file, "sha256").hexdigest()
    note.save(update_fields=["checksum"])


@shared_task
def catch_up() -> None:
    """Repeats the jobs that were lost, for example with the host of Redis."""
    for note in Note.objects.filter(checksum=""):
        compute_checksum.delay(note.pk)

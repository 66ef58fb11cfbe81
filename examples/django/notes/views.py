from django.forms import modelform_factory
from django.http import FileResponse, HttpRequest, HttpResponse
from django.shortcuts import get_object_or_404, redirect, render

from .models import Note
from .tasks import compute_checksum

NoteForm = modelform_factory(Note, fields=["text", "attachment"])


def index(request: HttpRequest) -> HttpResponse:
    form = NoteForm(request.POST, request.FILES) if request.method == "POST" else NoteForm()
    if form.is_valid():
        compute_checksum.delay(form.save().pk)
        return redirect("index")
    return render(request, "index.html", {"form": form, "notes": Note.objects.order_by("-pk")[:100]})


def attachment(request: HttpRequest, note_id: int) -> FileResponse:
    return FileResponse(get_object_or_404(Note, pk=note_id).attachment.open(), as_attachment=True)

from django.urls import path

from . import views

urlpatterns = [
    path("", views.index, name="index"),
    path("attachments/<int:note_id>", views.attachment, name="attachment"),
]

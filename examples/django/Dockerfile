FROM python:3.13-slim
ENV PYTHONUNBUFFERED=1 DJANGO_SETTINGS_MODULE=notes.settings
WORKDIR /app
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
COPY manage.py .
COPY notes notes
RUN python manage.py collectstatic --noinput && install -d -o nobody media
USER nobody
CMD ["gunicorn", "notes.wsgi", "--bind", "0.0.0.0:8000", "--workers", "2"]

# A Django site with uploads, PostgreSQL and Celery. Point your DNS name at the nodes, and type:
#
#   skep env set SITE=app.example.com SECRET_KEY="$(openssl rand -hex 32)" DB_PASSWORD="$(openssl rand -hex 16)"
#   skep up
#
# The site has no login, so everybody who reaches it can upload files.
# docs/start/web-application.md leads from the files in development/ to this one.
name: notes

x-app: &app
  build: .
  restart: unless-stopped
  environment: &settings
    SECRET_KEY: ${SECRET_KEY:?}
    DB_PASSWORD: ${DB_PASSWORD:?}
  depends_on:
    migrate: {condition: service_completed_successfully}
    redis: {condition: service_started}

services:
  web:
    <<: *app
    environment:
      <<: *settings
      ALLOWED_HOSTS: ${ALLOWED_HOSTS:-${SITE:?}}
    volumes: ["media:/app/media"]
    deploy:
      labels:
        - skep.route.${SITE:?}=8000,compress,hsts
        # Two versions can share the uploads, so the new one starts while the old one serves.
        - skep.volume-writers=many

  worker:
    <<: *app
    command: celery -A notes worker --concurrency 2
    volumes: ["media:/app/media"]
    stop_grace_period: 2m # A job that runs for longer than this is killed by an update.

  beat:
    <<: *app
    command: celery -A notes beat --schedule /tmp/schedule

  # The new code starts only after this has succeeded.
  migrate:
    <<: *app
    command: python manage.py migrate
    restart: "no" # Otherwise a failed migration is tried again and again.
    depends_on:
      db: {condition: service_healthy}

  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 1m}

  redis:
    image: redis:7
    volumes: ["queue:/data"]

volumes:
  data:
  media:
  queue:

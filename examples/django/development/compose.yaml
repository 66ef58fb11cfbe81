# The project as a team develops it. Copy this directory's files into the one above to use them.
name: notes

x-app: &app
  build: .
  restart: unless-stopped
  environment: &settings
    SECRET_KEY: ${SECRET_KEY:?}
    DB_PASSWORD: ${DB_PASSWORD:?}
  depends_on:
    db: {condition: service_healthy}
    redis: {condition: service_started}

services:
  web:
    <<: *app
    environment:
      <<: *settings
      ALLOWED_HOSTS: localhost
    ports: ["8000:8000"]
    volumes: ["media:/app/media"]

  worker:
    <<: *app
    command: celery -A notes worker --concurrency 2
    volumes: ["media:/app/media"]

  beat:
    <<: *app
    command: celery -A notes beat --schedule /tmp/schedule

  db:
    image: postgres:15
    ports: ["5432:5432"]
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:?}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 1m}

  redis:
    image: redis:7
    ports: ["6379:6379"]
    volumes: ["queue:/data"]

volumes:
  data:
  media:
  queue:

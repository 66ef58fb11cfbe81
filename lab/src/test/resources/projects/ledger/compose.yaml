x-database: &database
  PGHOST: db
  PGUSER: ledger
  PGPASSWORD: example

services:
  db:
    image: ${REGISTRY}/apps/postgres
    restart: unless-stopped
    stop_grace_period: 5s
    environment:
      POSTGRES_USER: ledger
      POSTGRES_PASSWORD: example
      TZ: ${TZ:-UTC}
    volumes:
      - data:/var/lib/postgresql/data
      - ./initdb:/docker-entrypoint-initdb.d:ro
    healthcheck:
      test: pg_isready -U ledger -h localhost
      interval: 1s
      timeout: 5s
      retries: 3

  migrate:
    image: ${REGISTRY}/apps/postgres
    command: psql -v ON_ERROR_STOP=1 -f /migrations/${VERSION:-1}.sql
    environment: *database
    volumes: ["./migrations:/migrations:ro"]
    depends_on:
      db: {condition: service_healthy}

  web:
    image: ${REGISTRY}/apps/postgres
    restart: unless-stopped
    init: true
    command: busybox httpd -f -p 8000 -h /www
    stop_signal: SIGTERM
    environment:
      <<: *database
      VERSION: ${VERSION:-1}
    ports: ["8000:8000"]
    volumes: ["./www:/www:ro"]
    depends_on:
      migrate: {condition: service_completed_successfully}

volumes:
  data:

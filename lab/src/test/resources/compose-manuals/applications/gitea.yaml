services:
  app:
    image: ${REGISTRY}/apps/gitea:stable
    restart: unless-stopped
    environment: {DB_HOST: "db:5432", DB_NAME: gitea, DB_USER: gitea, DB_PASSWORD: example}
    volumes: ["./data:/var/lib/gitea"]
    depends_on:
      db: {condition: service_healthy}
  db:
    image: ${REGISTRY}/apps/postgres
    restart: unless-stopped
    environment: {POSTGRES_USER: gitea, POSTGRES_PASSWORD: example}
    volumes: ["./db:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -U gitea -h localhost, interval: 2s, retries: 60}

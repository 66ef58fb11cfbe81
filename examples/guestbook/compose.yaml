services:
  proxy:
    image: nginx:stable
    ports: ["8081:80"]
    volumes: ["./nginx.conf:/etc/nginx/conf.d/default.conf:ro"]
    depends_on: [web]

  web:
    build: ./web
    environment: &settings
      DATABASE_URL: postgresql://postgres:${DB_PASSWORD:-example}@db/postgres
      REDIS_URL: redis://cache
    depends_on:
      migrate: {condition: service_completed_successfully}
      cache: {condition: service_started}
    deploy:
      replicas: 2

  migrate:
    build: ./web
    command: python migrate.py
    environment: *settings
    depends_on:
      db: {condition: service_healthy}

  db:
    image: postgres:15
    environment:
      POSTGRES_PASSWORD: ${DB_PASSWORD:-example}
    volumes: ["data:/var/lib/postgresql/data"]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 2s, start_period: 1m}

  cache:
    image: redis:7
    volumes: ["cache:/data"]

volumes:
  data:
  cache:
    labels: {skep.scratch: "true"} # may start empty on another node

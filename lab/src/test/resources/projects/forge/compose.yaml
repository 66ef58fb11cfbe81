services:
  traefik:
    image: ${REGISTRY}/apps/traefik
    restart: unless-stopped
    command:
      - --providers.docker=true
      - --providers.docker.exposedbydefault=false
      - --entrypoints.web.address=:80
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]

  gitea:
    image: ${REGISTRY}/apps/gitea
    restart: unless-stopped
    environment:
      DB_HOST: db:5432
      DB_NAME: gitea
      DB_USER: gitea
      DB_PASSWORD: example
    volumes: ["./data:/var/lib/gitea"]
    labels:
      - traefik.enable=true
      - traefik.http.routers.gitea.rule=Host(`git.example.test`)
      - traefik.http.routers.gitea.entrypoints=web
    depends_on:
      db: {condition: service_healthy}

  db:
    image: ${REGISTRY}/apps/postgres
    restart: unless-stopped
    environment:
      POSTGRES_USER: gitea
      POSTGRES_PASSWORD: example
    volumes: ["./db:/var/lib/postgresql/data"]
    healthcheck:
      test: pg_isready -U gitea -h localhost
      interval: 2s
      retries: 60

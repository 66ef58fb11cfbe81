services:
  web:
    build: {context: web, args: [REGISTRY]}
    command: ${WEB_COMMAND:-/bin/serve}
    ports: ["8080:80"]
    volumes: ["./site:/site:ro"]
    depends_on:
      migrate: {condition: service_completed_successfully}
    restart: always
    labels:
      skep.route.web.lan: 80/http
      skep.route.safe.lan: 80,tls=local
    deploy:
      replicas: 2
      update_config: {monitor: 3s}

  migrate:
    build: {context: web, args: [REGISTRY]}
    command: cat /version

  # Sends one event and then nothing. No deploy replaces it, so only the proxy ends its streams.
  stream:
    image: ${REGISTRY}/test/nginx
    command:
      - nc
      - -ll
      - -p
      - "90"
      - -e
      - sh
      - -c
      - |
        read -r _
        printf 'HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\ndata: first\n\n'
        exec cat >/dev/null
    ports: ["8090:90"]
    restart: always
    stop_grace_period: 0s
    labels:
      skep.route.stream.lan: 90/http

  db:
    image: ${REGISTRY}/test/nginx
    command: sh -c 'while sleep 0.2; do date | tee /data/now; done'
    volumes: ["data:/data"]
    restart: always
    stop_grace_period: 0s

  job:
    image: ${REGISTRY}/test/nginx
    command: date
    deploy:
      mode: replicated-job
      labels:
        skep.schedule: "* * * * *"

volumes:
  data:

x-skep-backup:
  repo: /srv/backups
  password-secret: backup-password
  schedule: "*/2 * * * *"
  keep: last=2
  standby: 1m

x-base: &base
  image: $IMAGE:1
  stop_grace_period: 2s
services:
  db:
    <<: *base
    volumes: ["dbdata:/var/db"]
    healthcheck: {test: [CMD, test, -e, /usr/share/nginx/html/index.html], interval: 1s}
  web:
    <<: *base
    entrypoint: [sh, /entrypoint.sh]
    command: [serve]
    environment: {GREETING: "${GREETING:-hello}"}
    secrets: [token]
    volumes: ["data:/data", "./entrypoint.sh:/entrypoint.sh:ro", "./uploads:/uploads"]
    depends_on: {db: {condition: service_healthy}}
  tool:
    <<: *base
    profiles: [tools]
    command: [echo, tool ran]
    volumes: ["data:/data"]
volumes: {data: {}, dbdata: {}}
secrets:
  token: {file: ./token.txt}

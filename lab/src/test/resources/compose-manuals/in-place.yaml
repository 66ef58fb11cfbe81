x-base: &base
  image: ${TAGGED:-$IMAGE:1}
  stop_grace_period: 1s
services:
  db:
    <<: *base
    container_name: ${COMPOSE_PROJECT_NAME}_postgres
    volumes: ["./db:/pgdata", "data:/data"]
  web:
    <<: *base
    volumes: ["./a.conf:/a.conf:ro", "./conf:/conf:ro"]
    healthcheck: {test: [CMD, test, "!", -e, /tmp/maintenance], interval: 1s, retries: 1}
    depends_on: [db]
volumes: {data: {}}

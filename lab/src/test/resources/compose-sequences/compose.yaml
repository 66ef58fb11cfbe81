# Each start of a container adds a line to its /notes/starts, so a start that nobody asked for shows.
# The tag is only on the host.
x-base: &base
  image: $IMAGE:local-${COMPOSE_PROJECT_NAME}
  restart: unless-stopped
  command:
    - sh
    - -c
    - trap 'exit 0' TERM; mkdir -p /notes; echo "$$REVISION $$VERSION" >>/notes/starts; while :; do sleep 60 & wait; done
services:
  db:
    <<: *base
    environment: {REVISION: db0}
    volumes: ["data:/data"]
  web:
    <<: *base
    environment: {REVISION: web0}
    volumes: ["./site:/data"]
    ports: ["$PORT:80"]
    depends_on: [db]
    post_start:
      - command: sh -c 'mkdir -p /notes; echo started >>/notes/hooks'
volumes: {data: {}}

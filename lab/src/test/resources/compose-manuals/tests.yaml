services:
  server: {image: "$IMAGE:1", stop_grace_period: 2s}
  check:
    image: $IMAGE:1
    restart: "no"
    command: [sh, -c, "echo checked; exit ${CODE:-0}"]
    depends_on: [server]
  unready:
    image: $IMAGE:1
    profiles: [unready]
    stop_grace_period: 2s
    healthcheck: {test: [CMD, "false"], interval: 1s}

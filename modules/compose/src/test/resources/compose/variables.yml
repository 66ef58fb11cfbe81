services:
  app:
    image: ${REGISTRY-registry.example}/app:${TAG:-latest}
    hostname: $NAME
    command: echo ${EMPTY:-default} ${EMPTY-kept} "$${NOT_A_VARIABLE}"
    environment:
      SET: ${NAME?must be set}
      HASH: ${HASH:-$2y$05$abc}
    env_file: [./files/app.env]
    deploy:
      replicas: ${REPLICAS:-2}
      update_config: {max_failure_ratio: "${RATIO:-0.5}"}
    tty: ${TTY:-yes}
  client:
    image: nginx
    environment: [NAME, NOT_SET_ANYWHERE]

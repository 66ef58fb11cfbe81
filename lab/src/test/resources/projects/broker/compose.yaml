services:
  rabbitmq:
    image: ${REGISTRY}/apps/rabbitmq
    restart: unless-stopped
    environment:
      RABBITMQ_DEFAULT_USER: admin
      RABBITMQ_DEFAULT_PASS: example
      TZ: ${TZ:-UTC}
    ports: ["5672:5672", "15672:15672"]
    volumes: ["rabbitmq:/var/lib/rabbitmq"]

volumes:
  rabbitmq:

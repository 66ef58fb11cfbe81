services:
  app:
    image: ${REGISTRY}/apps/rabbitmq:stable
    restart: unless-stopped
    hostname: rabbit
    environment:
      RABBITMQ_DEFAULT_USER: admin
      RABBITMQ_DEFAULT_PASS: example
    volumes: ["./data:/var/lib/rabbitmq"]

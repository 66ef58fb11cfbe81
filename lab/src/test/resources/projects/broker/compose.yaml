services:
  rabbitmq:
    image: ${REGISTRY}/apps/rabbitmq
    restart: unless-stopped
    environment:
      RABBITMQ_DEFAULT_USER: admin
      RABBITMQ_DEFAULT_PASS: example
    ports: ["5672:5672", "15672:15672"]
    labels: {skep.public-ports: "5672,15672"}
    volumes: ["./data:/var/lib/rabbitmq"]

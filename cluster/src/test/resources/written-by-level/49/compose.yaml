x-base: &base {image: "10.77.0.1:5000/test/nginx", stop_grace_period: 1s}
services:
  db:
    <<: *base
    restart: always
    volumes: ["data:/data", /anonymous, "./state:/state"]
    healthcheck: {test: [CMD, uptime], interval: 2s}
    secrets: [key]
    mem_reservation: 8m
  migrate:
    <<: *base
    command: [sleep, "0"]
    volumes: ["data:/data"]
    depends_on: {db: {condition: service_healthy}}
  web:
    <<: *base
    environment: {RELEASE: "1"}
    ports: ["0.0.0.0:8080:80"]
    volumes: ["./conf:/conf:ro"]
    configs: [site]
    links: ["db:database"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  worker:
    <<: *base
    volumes: ["media:/media"]
    deploy: {replicas: 2}
  backup:
    <<: *base
    volumes_from: ["db:ro"]
secrets: {key: {file: key}}
configs: {site: {file: conf/site}}
volumes: {data: {}, media: {}}

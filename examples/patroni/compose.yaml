# PostgreSQL that survives the death of a host. It needs three hosts; see docs/data/clusters.md.
name: ledger

x-member: &member
  build: ./db
  init: true
  stop_grace_period: 30s
  deploy:
    replicas: 3

services:
  # Patroni keeps its leader lock here.
  etcd:
    <<: *member
    command: start-etcd
    hostname: "etcd-{{.Task.Slot}}"
    labels: {skep.cluster: etcd}
    environment:
      MEMBERS: etcd-1 etcd-2 etcd-3
    volumes: ["etcd:/data"]
    healthcheck: {test: "curl -fsS http://127.0.0.1:2379/health", interval: 5s, timeout: 5s, retries: 3, start_period: 1m}

  pg:
    <<: *member
    command: start-patroni
    hostname: "pg-{{.Task.Slot}}"
    labels: {skep.cluster: pg}
    environment:
      PATRONI_ETCD3_HOSTS: etcd-1:2379,etcd-2:2379,etcd-3:2379
      DB_PASSWORD: ${DB_PASSWORD:-example}
    volumes: ["pg:/data"]
    healthcheck: {test: check-patroni, interval: 5s, timeout: 5s, retries: 4, start_period: 1m}
    depends_on:
      etcd: {condition: service_healthy}

  # The driver tries each member until it finds the primary, and gives up a dead one within seconds.
  web:
    build: ./web
    init: true
    ports: ["8082:8000"]
    environment:
      DATABASE_URL: postgresql://postgres@pg-1,pg-2,pg-3/postgres?target_session_attrs=read-write&connect_timeout=2&tcp_user_timeout=5000&keepalives_idle=2&keepalives_interval=1
      PGPASSWORD: ${DB_PASSWORD:-example}
    depends_on: [pg]
    deploy:
      replicas: 2

volumes:
  etcd: {name: "${COMPOSE_PROJECT_NAME}_etcd-{{.Task.Slot}}"}
  pg: {name: "${COMPOSE_PROJECT_NAME}_pg-{{.Task.Slot}}"}

# A restored etcd would name a primary that has no data. Keep this line when you add a repository.
x-skep-backup:
  exclude: [etcd]

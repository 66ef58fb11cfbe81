version: "3.13"
services:
  all:
    image: docker.io/library/nginx
    entrypoint: [/bin/sh, -c]
    command: echo "a b" 'c d' e\ f
    environment:
      TEXT: two words
      NUMBER: 5
      EMPTY:
      DOLLAR: $$HOME
    labels: [tier=front, alone]
    hostname: "{{.Node.Hostname}}"
    user: "1000:1000"
    working_dir: /srv
    tty: true
    stdin_open: true
    read_only: true
    init: false
    stop_signal: SIGINT
    stop_grace_period: 1m30s
    isolation: default
    sysctls: {net.core.somaxconn: 1024}
    cap_add: [net_admin, CAP_CHOWN]
    cap_drop: [ALL]
    dns: 1.1.1.1
    dns_search: [example.com, example.org]
    extra_hosts: ["db:10.0.0.5", "six=[::1]"]
    ulimits:
      nofile: {soft: 1024, hard: 2048}
      nproc: 65535
    logging:
      driver: json-file
      options: {max-size: 10m, max-file: 3}
    healthcheck:
      test: curl -f http://localhost
      interval: 1m30s
      timeout: 10s
      retries: 3
      start_period: 40s
      start_interval: 2s
  without_healthcheck:
    image: registry.example:5000/team/app@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef
    command: ["run", "--now"]
    environment: [B=2, A=1, B=3]
    healthcheck: {disable: true}
    extra_hosts: {b: 10.0.0.2, a: 10.0.0.1}
    sysctls: [net.ipv4.ip_forward=1]
    expose: ["80"]

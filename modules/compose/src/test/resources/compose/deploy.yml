services:
  all:
    image: nginx:1.27
    deploy:
      mode: replicated
      replicas: 3
      endpoint_mode: dnsrr
      labels: {traefik.enable: "true", port: 80}
      update_config:
        parallelism: 2
        delay: 10s
        failure_action: rollback
        monitor: 1m
        max_failure_ratio: 0.25
        order: start-first
      rollback_config:
        {delay: 1s, failure_action: pause, monitor: 2s, max_failure_ratio: 1, parallelism: 0, order: stop-first}
      restart_policy: {condition: on-failure, delay: 5s, max_attempts: 3, window: 2m}
      placement:
        constraints: [node.role == manager, node.labels.disk != hdd]
        preferences: [{spread: node.labels.zone}]
        max_replicas_per_node: 1
      resources:
        limits: {cpus: "0.50", memory: 50M, pids: 100}
        reservations:
          cpus: "0.25"
          memory: 20mb
          generic_resources: [{discrete_resource_spec: {kind: gpu, value: 2}}]
  defaults:
    image: nginx:1.27
    deploy:
      update_config: {}
      restart_policy: {}
      resources: {limits: {}}
  everywhere:
    image: nginx:1.27
    deploy: {mode: global}
  job:
    image: nginx:1.27
    deploy: {mode: replicated-job, replicas: 4}
  job_everywhere:
    image: nginx:1.27
    deploy: {mode: global-job}
  always: {image: nginx, restart: always}
  unless_stopped: {image: nginx, restart: unless-stopped}
  thrice: {image: nginx, restart: "on-failure:3"}
  never: {image: nginx, restart: "no"}

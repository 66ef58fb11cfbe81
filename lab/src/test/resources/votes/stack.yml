# The voting application of Docker's tutorials, with the lab's image: a vote goes through a queue
# and a worker into a database, from which the results are read.
version: "3.8"

x-part: &part
  image: ${IMAGE}
  command: httpd -f -p 80 -h /www
  stop_grace_period: 1s
  deploy: &quick
    update_config: {parallelism: 0, monitor: 100ms, failure_action: rollback}
    rollback_config: {parallelism: 0, monitor: 100ms}

services:
  vote:
    <<: *part
    networks: [front]
    ports: ["${VOTES:-5000}:80"]
    configs:
      - {source: ask, target: /bin/ask, mode: 0755}
      - {source: vote, target: /www/cgi-bin/vote, mode: 0755}
    depends_on: [redis]
    deploy:
      <<: *quick
      restart_policy: {condition: on-failure}

  redis:
    <<: *part
    networks: [front]
    configs: [{source: store, target: /www/cgi-bin/store, mode: 0755}]
    deploy:
      <<: *quick
      placement: {constraints: [node.hostname != docker-node01]}

  worker:
    <<: *part
    command: sh /worker
    networks: [front, back]
    configs:
      - worker
      - {source: ask, target: /bin/ask, mode: 0755}
    depends_on: [redis, db]

  db:
    <<: *part
    networks: [back]
    configs: [{source: store, target: /www/cgi-bin/store, mode: 0755}]
    volumes: ["data:/data"]
    deploy:
      <<: *quick
      placement: {constraints: [node.hostname == docker-node01]}

  result:
    <<: *part
    networks: [back]
    ports:
      - {target: 80, published: "${RESULTS:?}", mode: ingress}
    configs:
      - {source: ask, target: /bin/ask, mode: 0755}
      - {source: result, target: /www/cgi-bin/result, mode: 0755}
    secrets: [key]
    depends_on: [db]
    deploy:
      <<: *quick
      replicas: 2

networks:
  front:
  back: {driver: overlay}

volumes:
  data:

configs:
  ask: {file: ./ask}
  vote: {file: ./vote}
  store: {file: ./store}
  worker: {file: ./worker}
  result: {file: ./result, template_driver: golang}

secrets:
  key: {file: ./key}

# The voting application of Docker's tutorials, with the lab's image: a vote goes through a queue
# and a worker into a database, from which the results are read.
version: "3.8"

x-part: &part
  image: ${IMAGE}
  command: httpd -f -p 80 -h /www
  stop_grace_period: 1s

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
      replicas: 2
      restart_policy: {condition: on-failure}

  redis:
    <<: *part
    networks: [front]
    configs: [{source: store, target: /www/cgi-bin/store, mode: 0755}]
    deploy:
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
      # Not the host that the test kills: the service would wait for its volume.
      placement: {constraints: [node.hostname == docker-node02]}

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
      replicas: 3
      update_config: {parallelism: 3, monitor: 100ms, failure_action: rollback}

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

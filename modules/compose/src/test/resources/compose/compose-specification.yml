name: shop
include:
  - {path: files/included.yml, env_file: files/compose.env, project_directory: ./there}
services:
  app:
    extends: {file: files/base.yml, service: base}
    container_name: shop-app
    links: ["db:database"]
    depends_on: {db: {condition: service_healthy, restart: true, required: true}}
    env_file: [{path: files/compose.env, required: true}, {path: none.env, required: false, format: raw}]
    label_file: ./files/compose.env
    group_add: [video, 44]
    dns_opt: [use-vc]
    tmpfs: ["/run:size=64m,mode=1777", /tmp]
    platform: linux/arm64
    scale: 3
    cpus: 0.5
    mem_limit: 1g
    mem_reservation: 512m
    pids_limit: 50
    ports: [{target: 80, published: "8080", host_ip: 0.0.0.0}]
    volumes:
      - {type: tmpfs, target: /cache, tmpfs: {size: 1g, mode: 0700}}
      - {type: volume, source: data, target: /data, volume: {labels: {a: b}}}
      - {type: image, source: alpine, target: /i, image: {subpath: etc}}
    secrets: [token]
    configs: [page, home]
  db:
    image: postgres
  on_the_host:
    image: nginx
    network_mode: host
    oom_score_adj: -500
  tool:
    image: alpine
    profiles: [tools]
networks:
  default:
    enable_ipv4: true
    enable_ipv6: true
    ipam:
      config: [{subnet: 10.1.0.0/16, ip_range: 10.1.2.0/24, gateway: 10.1.0.1, aux_addresses: {a: 10.1.0.9}}, {subnet: "fd00:1::/64"}]
      options: {a: b}
volumes:
  data:
secrets:
  token: {environment: NAME}
configs:
  home: {environment: HOME}
  page: {content: "hello ${NAME}"}

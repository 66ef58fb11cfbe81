# An auth server without a route or a published port, and an application behind it.
services:
  authelia:
    image: $IMAGE
    entrypoint: [nginx, -c, /auth.conf]
    configs: [{source: auth, target: /auth.conf}]
    deploy:
      placement: {constraints: [node.role == worker]}
  app:
    image: $IMAGE
    entrypoint: [nginx, -c, /auth.conf]
    configs: [{source: auth, target: /auth.conf}]
    deploy:
      labels:
        - traefik.http.services.app.loadbalancer.server.port=8080
        - traefik.http.routers.app.rule=Host(`app.test`)
        - traefik.http.routers.app.entrypoints=web
        - traefik.http.routers.app.middlewares=sso@file
        - skep.route.office.test=8080/http,allow=203.0.113.0/24
configs:
  auth:
    content: |
      daemon off;
      user root;
      pid /nginx.pid;
      error_log stderr;
      events {}
      http {
        access_log off;
        server {
          listen 9091;
          if ($$http_cookie != "session") { return 302 http://login.test/?to=$$http_x_forwarded_uri; }
          add_header Remote-User ann;
          return 204;
        }
        server {
          listen 8080;
          return 200 "user=$$http_remote_user client=$$http_x_real_ip";
        }
      }

# The usual labels: one router that redirects to HTTPS, and one that asks for a password.
services:
  # stands in for Traefik: it has the port
  traefik:
    image: $IMAGE
    ports: ["80:80"]
  admin:
    image: $IMAGE
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.routers.admin-http.rule=Host(`admin.test.example.com`)
        - traefik.http.routers.admin-http.entrypoints=http
        - traefik.http.routers.admin-http.middlewares=https-redirect
        - traefik.http.routers.admin-https.rule=Host(`admin.test.example.com`)
        - traefik.http.routers.admin-https.entrypoints=https
        - traefik.http.routers.admin-https.tls.certresolver=le
        - traefik.http.routers.admin-https.middlewares=auth
        - traefik.http.middlewares.auth.basicauth.users=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=
        - traefik.http.services.admin.loadbalancer.server.port=80

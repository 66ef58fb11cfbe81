# A real Traefik, and a service with the labels that skep honours. traefik-requests.txt has the requests.
services:
  traefik:
    image: $IMAGE
    entrypoint:
      - /traefik/traefik
      - --providers.swarm.exposedByDefault=false
      - --providers.swarm.refreshSeconds=1
      - --entrypoints.web.address=:80
      - --entrypoints.websecure.address=:443
      - --certificatesresolvers.le.acme.caserver=https://acme.test:14000/dir
      - --certificatesresolvers.le.acme.storage=/traefik/acme.json
      - --certificatesresolvers.le.acme.httpchallenge.entrypoint=web
      - --global.checknewversion=false
    environment: [LEGO_CA_CERTIFICATES=/pebble.pem]
    extra_hosts: ["acme.test:$CA"]
    ports:
      - {target: 80, published: 80, mode: host}
      - {target: 443, published: 443, mode: host}
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock
      - /root/traefik:/traefik
      - /tmp/pebble.pem:/pebble.pem
      # some builds need the hosts' loader
      - /usr/lib:/lib:ro
      - /usr/lib64:/lib64:ro
    deploy:
      placement: {constraints: [node.role == manager]}
      labels:
        - traefik.enable=true
        - traefik.http.services.none.loadbalancer.server.port=1
        - traefik.http.middlewares.https-redirect.redirectscheme.scheme=https
        - traefik.http.middlewares.https-redirect.redirectscheme.permanent=true
  app:
    image: $IMAGE
    entrypoint: [/usr/bin/python3, /echo.py]
    configs: [{source: echo, target: /echo.py}]
    # the hosts' Python
    volumes: ["/usr:/usr:ro", "/usr/lib:/lib:ro", "/usr/lib64:/lib64:ro"]
    deploy:
      labels:
        - traefik.enable=true
        - traefik.http.services.one.loadbalancer.server.port=8001
        - traefik.http.services.two.loadbalancer.server.port=8002
        - traefik.http.services.three.loadbalancer.server.port=8003
        # one router redirects to HTTPS, the other asks for a password
        - traefik.http.routers.admin-http.rule=Host(`admin.test.example.com`)
        - traefik.http.routers.admin-http.service=one
        - traefik.http.routers.admin-http.entrypoints=web
        - traefik.http.routers.admin-http.middlewares=https-redirect
        - traefik.http.routers.admin.rule=Host(`admin.test.example.com`)
        - traefik.http.routers.admin.service=one
        - traefik.http.routers.admin.entrypoints=websecure
        - traefik.http.routers.admin.tls.certresolver=le
        - traefik.http.routers.admin.middlewares=auth
        - traefik.http.middlewares.auth.basicauth.users=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=
        # one path is for plain HTTP only
        - traefik.http.routers.open.rule=Host(`admin.test.example.com`) && PathPrefix(`/open`)
        - traefik.http.routers.open.service=two
        - traefik.http.routers.open.entrypoints=web
        # paths and their order
        - traefik.http.routers.root.rule=Host(`paths.test`)
        - traefik.http.routers.root.service=one
        - traefik.http.routers.api.rule=Host(`paths.test`) && PathPrefix(`/api`)
        - traefik.http.routers.api.service=two
        - traefik.http.routers.exact.rule=Host(`paths.test`) && Path(`/api/exactly`)
        - traefik.http.routers.exact.service=three
        - traefik.http.routers.slash.rule=Host(`paths.test`) && Path(`/`)
        - traefik.http.routers.slash.service=three
        - traefik.http.routers.long.rule=Host(`long.test`) || Host(`a-much-longer-name.long.test`)
        - traefik.http.routers.long.service=one
        - traefik.http.routers.long.middlewares=auth
        - traefik.http.routers.short.rule=Host(`long.test`) && PathPrefix(`/x`)
        - traefik.http.routers.short.service=two
        - traefik.http.routers.first.rule=Host(`first.test`)
        - traefik.http.routers.first.service=one
        - traefik.http.routers.first.priority=100
        - traefik.http.routers.second.rule=Host(`first.test`) && PathPrefix(`/x`)
        - traefik.http.routers.second.service=two
        - traefik.http.routers.any.rule=PathPrefix(`/for-every-host-name`)
        - traefik.http.routers.any.service=three
        # middlewares
        - traefik.http.routers.strip.rule=Host(`strip.test`)
        - traefik.http.routers.strip.service=one
        - traefik.http.routers.strip.middlewares=strip
        - traefik.http.middlewares.strip.stripprefix.prefixes=/a,/b/
        - traefik.http.routers.twice.rule=Host(`twice.test`)
        - traefik.http.routers.twice.service=one
        - traefik.http.routers.twice.middlewares=strip,again
        - traefik.http.middlewares.again.stripprefix.prefixes=/c
        - traefik.http.routers.headers.rule=Host(`headers.test`)
        - traefik.http.routers.headers.service=one
        - traefik.http.routers.headers.middlewares=both
        - traefik.http.middlewares.both.chain.middlewares=custom,safe
        - traefik.http.middlewares.custom.headers.customRequestHeaders.X-Team=blue
        - traefik.http.middlewares.custom.headers.customRequestHeaders.X-Secret=
        - traefik.http.middlewares.custom.headers.customRequestHeaders.X-Forwarded-Proto=https
        - traefik.http.middlewares.custom.headers.customResponseHeaders.X-Powered-By=
        - traefik.http.middlewares.custom.headers.customResponseHeaders.X-Site=one
        - traefik.http.middlewares.safe.headers.frameDeny=true
        - traefik.http.middlewares.safe.headers.customFrameOptionsValue=SAMEORIGIN
        - traefik.http.middlewares.safe.headers.contentTypeNosniff=true
        - traefik.http.middlewares.safe.headers.browserXssFilter=true
        - traefik.http.middlewares.safe.headers.referrerPolicy=no-referrer
        - traefik.http.middlewares.safe.headers.stsSeconds=60
        - traefik.http.middlewares.safe.headers.stsPreload=true
        - traefik.http.middlewares.safe.headers.forceSTSHeader=true
        - traefik.http.routers.host.rule=Host(`host.test`)
        - traefik.http.routers.host.service=one
        - traefik.http.routers.host.middlewares=host
        - traefik.http.middlewares.host.headers.customRequestHeaders.Host=inner.test
        - traefik.http.routers.hidden.rule=Host(`hidden.test`)
        - traefik.http.routers.hidden.service=one
        - traefik.http.routers.hidden.middlewares=hidden
        - traefik.http.middlewares.hidden.basicauth.users=ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=
        - traefik.http.middlewares.hidden.basicauth.removeHeader=true
        - traefik.http.routers.small.rule=Host(`small.test`)
        - traefik.http.routers.small.service=one
        - traefik.http.routers.small.middlewares=small
        - traefik.http.middlewares.small.buffering.maxRequestBodyBytes=5
        - traefik.http.routers.sticky.rule=Host(`sticky.test`)
        - traefik.http.routers.sticky.service=sticky
        - traefik.http.services.sticky.loadbalancer.server.port=8001
        - traefik.http.services.sticky.loadbalancer.sticky.cookie.name=lb
        - traefik.http.services.sticky.loadbalancer.sticky.cookie.secure=true
        - traefik.http.services.sticky.loadbalancer.sticky.cookie.httpOnly=true
        - traefik.http.services.sticky.loadbalancer.sticky.cookie.sameSite=none
configs:
  echo: {file: echo.py}

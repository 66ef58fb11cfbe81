FROM debian:bookworm-slim
RUN apt-get update \
 && apt-get install -y --no-install-recommends \
      curl etcd-client etcd-server patroni postgresql-15 python3-etcd python3-psycopg2 \
 && rm -rf /var/lib/apt/lists/* /var/lib/postgresql/15
ENV PATH=/usr/local/bin:/usr/lib/postgresql/15/bin:/usr/bin:/bin
COPY patroni.yml /etc/
COPY check-patroni start-etcd start-patroni /usr/local/bin/

scope: ledger
restapi:
  listen: 0.0.0.0:8008

bootstrap:
  initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
  dcs:
    # Patroni's defaults. The primary's lock expires 30 s after its death.
    ttl: 30
    loop_wait: 10
    retry_timeout: 10
    # A commit returns only when a second member has it, and only that member may take over.
    synchronous_mode: true
    synchronous_mode_strict: true
    postgresql:
      use_pg_rewind: true
      parameters:
        # A replica gives up a dead primary sooner than after the default of a minute.
        wal_receiver_timeout: 15s
        wal_sender_timeout: 15s

postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/pg
  pgpass: /tmp/pgpass
  basebackup: [{checkpoint: fast}]
  # A former primary that cannot be rewound copies the data again.
  remove_data_directory_on_rewind_failure: true
  authentication:
    superuser: {username: postgres}
    replication: {username: replicator}
  pg_hba:
    - local all all trust
    - host all all all scram-sha-256
    - host replication replicator all scram-sha-256

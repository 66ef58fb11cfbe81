command: |
  export MYSQL_PWD=$${MARIADB_ROOT_PASSWORD:-$$MYSQL_ROOT_PASSWORD}
  mariadb-dump -u root --all-databases --single-transaction --routines --events --max-allowed-packet=1G
load: |
  export MYSQL_PWD=$${MARIADB_ROOT_PASSWORD:-$$MYSQL_ROOT_PASSWORD}
  mariadb-admin ping -sh 127.0.0.1 --wait=120
  { echo "create temporary table mysql.kept select * from mysql.global_priv where user = 'healthcheck';"
    cat; echo "replace into mysql.global_priv select * from mysql.kept;"
  } | mariadb -u root --max-allowed-packet=1G

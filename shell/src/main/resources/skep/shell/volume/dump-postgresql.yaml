command: pg_dumpall --clean --if-exists -U "$${POSTGRES_USER:-postgres}"
load: |
  user=$${POSTGRES_USER:-postgres}
  for try in $$(seq 600); do pg_isready -qh 127.0.0.1 && break; sleep 1; done
  sed -E "1,/^ALTER ROLE \"?$$user\"? /{/^(DROP ROLE IF EXISTS|CREATE ROLE) \"?$$user\"?;/d;}" |
    psql -qX -v ON_ERROR_STOP=1 -U "$$user" -d postgres

#!/bin/sh
# database.sh dump|restore PROJECT FILE: copies the PostgreSQL database of the project's service `db`
# into FILE, or back. A restore replaces the tables that FILE has. A failed dump leaves FILE as it
# was, and a failed restore leaves the database as it was.
set -eu
usage='usage: database.sh dump|restore PROJECT FILE'
project=${2:?$usage} file=${3:?$usage}
user=${PGUSER:-postgres} database=${PGDATABASE:-postgres}

case $1 in
dump)
  partial=$(mktemp "$file.XXXXXX")
  trap 'rm -f "$partial"' EXIT
  skep exec -p "$project" db pg_dump -U "$user" --format custom "$database" </dev/null >"$partial"
  sync "$partial"
  mv "$partial" "$file"
  ;;
restore)
  skep exec -p "$project" -T db \
    pg_restore -U "$user" --dbname "$database" --clean --if-exists --single-transaction <"$file"
  ;;
*)
  echo "$usage" >&2
  exit 2
  ;;
esac

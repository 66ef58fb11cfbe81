#!/bin/sh
# A POST adds its body as an entry. Later versions need the column that their migration adds.
columns=text
[ "$VERSION" = 1 ] || columns="concat(text, author)"
if [ "$REQUEST_METHOD" = POST ]; then
  text=$(head -c "$CONTENT_LENGTH")
  echo "insert into entries (text) values (:'text')" | psql -q -v "text=$text"
fi
if entries=$(psql -Atc "select $columns from entries order by id" 2>&1); then
  printf 'Content-Type: text/plain\r\n\r\nversion %s\n%s\n' "$VERSION" "$entries"
else
  printf 'Status: 500 Internal Server Error\r\n\r\n%s\n' "$entries"
fi

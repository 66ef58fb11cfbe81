"""A ledger. POST / stores the request's body as an entry, and GET /entries lists them."""

import os
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2  # type: ignore

SCHEMA = "create table if not exists entries (id bigserial primary key, text text not null)"


def run(statement: str, *values: str) -> list[str]:
    """Commits a statement on the current primary, and returns the first column of its rows."""
    connection = psycopg2.connect(os.environ["DATABASE_URL"])
    with closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(SCHEMA)
        cursor.execute(statement, values)
        return [str(row[0]) for row in cursor]


class Ledger(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        if self.path == "/entries":
            self.query("select text from entries order by id")
        else:
            self.respond(200, "POST / adds an entry, and GET /entries lists them.")

    def do_POST(self) -> None:
        text = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode(errors="replace")
        self.query("insert into entries (text) values (%s) returning id", text)

    def query(self, statement: str, *values: str) -> None:
        try:
            self.respond(200, "\n".join(run(statement, *values)))
        except psycopg2.Error as error:
            self.log_error("%s", " ".join(str(error).split()))
            self.respond(503, "The database is not available. Try again.")

    def respond(self, status: int, text: str) -> None:
        body = (text + "\n").encode()
        self.send_response(status)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


ThreadingHTTPServer(("", 8000), Ledger).serve_forever()

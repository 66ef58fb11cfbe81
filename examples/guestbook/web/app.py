"""A guestbook: PostgreSQL keeps the entries, and Redis counts the visits."""

import html
import os
import signal
import socket
import sys
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

import psycopg2  # type: ignore
import redis  # type: ignore

TITLE = "Guestbook"
BODY_BYTES_MAX = 4096

cache = redis.from_url(os.environ["REDIS_URL"])


def query(statement: str, *values: str) -> list[str]:
    """Runs one statement and returns the first column of its rows."""
    with closing(psycopg2.connect(os.environ["DATABASE_URL"])) as db, db, db.cursor() as cursor:
        cursor.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


class Guestbook(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        entries = query("select text from entries order by id desc limit 100")
        items = "".join(f"<li>{html.escape(entry)}</li>\n" for entry in entries)
        page = (
            f"<h1>{TITLE}</h1>\n"
            '<form method="post"><input name="text"> <button>Sign</button></form>\n'
            f"<ul>\n{items}</ul>\n"
            f"<p>Visit {cache.incr('visits')}, served by {socket.gethostname()}</p>\n"
        )
        self.send_response(200)
        self.send_header("Content-Type", "text/html; charset=utf-8")
        self.end_headers()
        self.wfile.write(page.encode())

    def do_POST(self) -> None:
        length = int(self.headers.get("Content-Length", "0"))
        if not 0 <= length <= BODY_BYTES_MAX:
            self.send_error(413)
            return
        for text in parse_qs(self.rfile.read(length).decode()).get("text", []):
            query("insert into entries (text) values (%s)", text)
        self.send_response(303)
        self.send_header("Location", "/")
        self.end_headers()


if __name__ == "__main__":
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    ThreadingHTTPServer(("", 8000), Guestbook).serve_forever()

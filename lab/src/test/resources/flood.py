"""Both ends of FloodedProxyTest. The clients connect to port 80 of their own host only.

flood.py serve              a task: /endless never ends, other paths say hello
flood.py heads COUNT        connections with an unfinished head of 30 kB
flood.py downloads COUNT    requests for /endless whose responses are not read
"""

import asyncio
import contextlib
import resource
import socket
import sys
import time

ADDRESSES = 8
HOLD_SECONDS = 5
REQUESTS = {
    "heads": b"GET / HTTP/1.1\r\nHost: flood.test\r\nX-Padding: " + b"x" * 30_000,
    "downloads": b"GET /endless HTTP/1.1\r\nHost: flood.test\r\n\r\n",
}


async def respond(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer), contextlib.suppress(OSError, asyncio.IncompleteReadError):
        head = await reader.readuntil(b"\r\n\r\n")
        writer.transport.set_write_buffer_limits(0)
        writer.write(b"HTTP/1.0 200 OK\r\n\r\nhello\n")
        while b"/endless" in head:
            writer.write(bytes(32 * 1024))
            await writer.drain()


async def serve() -> None:
    listener = socket.create_server(("", 80))
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 16 * 1024)
    server = await asyncio.start_server(respond, sock=listener, backlog=4096)
    await server.serve_forever()


def flood(request: bytes, count: int) -> None:
    clients = []
    for number in range(count):
        client = socket.socket()
        clients.append(client)
        client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        client.bind((f"127.0.0.{2 + number % ADDRESSES}", 0))
        client.settimeout(30)
        with contextlib.suppress(ConnectionResetError, BrokenPipeError):
            client.connect(("127.0.0.1", 80))
            client.sendall(request)
    time.sleep(HOLD_SECONDS)
    errors = [client.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) for client in clients]
    print(f"{count} opened, {count - errors.count(0)} reset")


if __name__ == "__main__":
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    if sys.argv[1] == "serve":
        asyncio.run(serve())
    else:
        flood(REQUESTS[sys.argv[1]], int(sys.argv[2]))

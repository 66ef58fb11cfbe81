"""Takes connections through the states of TCP, and prints what became of each.

tcp_states.py            the server
tcp_states.py ADDRESS    its client
"""

import socket
import struct
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

PORT = 9000
# The pause outlasts conntrack's timeouts for closing connections, and a container's retransmissions.
PAUSE = 130
LARGE = 16 << 20
TCP_REPAIR, TCP_REPAIR_QUEUE, TCP_QUEUE_SEQ = 19, 20, 21
RECEIVE_QUEUE, SEND_QUEUE = 1, 2


def sequence(connection, queue):
    connection.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, 1)
    connection.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR_QUEUE, queue)
    number = connection.getsockopt(socket.IPPROTO_TCP, TCP_QUEUE_SEQ)
    connection.setsockopt(socket.IPPROTO_TCP, TCP_REPAIR, -1)
    return number % 2**32


def send_segment_beyond_window(connection):
    own, own_port = connection.getsockname()
    peer, peer_port = connection.getpeername()
    start = (sequence(connection, SEND_QUEUE) + 2**28) % 2**32
    acknowledged = sequence(connection, RECEIVE_QUEUE)
    head = struct.pack("!HHIIBBH", own_port, peer_port, start, acknowledged, 5 << 4, 0x18, 500)
    rest = b"\0\0ab"
    summed = socket.inet_aton(own) + socket.inet_aton(peer) + struct.pack("!HH", 6, 22)
    summed += head + rest
    total = sum(struct.unpack(f"!{len(summed) // 2}H", summed)) % 0xFFFF
    with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_TCP) as raw:
        raw.sendto(head + struct.pack("!H", 0xFFFF - total) + rest, (peer, 0))


def respond(connection):
    with connection:
        case = connection.recv(100).decode()
        if case in ("idle", "closed-by-client"):
            time.sleep(PAUSE)
        elif case == "closed-by-server":
            connection.shutdown(socket.SHUT_WR)
            connection.recv(1)
            return
        elif case == "stalled-reader":
            connection.sendall(bytes(LARGE))
        elif case == "stray-segment":
            send_segment_beyond_window(connection)
            time.sleep(1)
        elif case == "reset":
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            return
        connection.sendall(b"ok")


def ask(address, case):
    port = PORT + 1 if case == "refused" else PORT
    with socket.create_connection((address, port), timeout=PAUSE + 20) as connection:
        connection.sendall(case.encode())
        if case == "closed-by-client":
            connection.shutdown(socket.SHUT_WR)
        elif case == "stalled-reader":
            time.sleep(PAUSE)
        elif case == "closed-by-server":
            time.sleep(PAUSE)
            connection.sendall(b"x")
            time.sleep(1)
            return "reset" if connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) else "ok"
        return connection.makefile("rb").read()[-2:].decode()


def outcome(address, case):
    try:
        repeats = 2000 if case == "many-short" else 1
        return ",".join({ask(address, case) for _ in range(repeats)})
    except OSError as error:
        return type(error).__name__


def main():
    if len(sys.argv) == 1:
        server = socket.create_server(("0.0.0.0", PORT))
        while True:
            threading.Thread(target=respond, args=(server.accept()[0],)).start()
    cases = ["idle", "closed-by-client", "closed-by-server", "stalled-reader"]
    cases += ["stray-segment", "reset", "refused", "many-short"]
    with ThreadPoolExecutor(len(cases)) as threads:
        results = [threads.submit(outcome, sys.argv[1], case) for case in cases]
    for case, result in zip(cases, results, strict=True):
        print(case, result.result())


main()

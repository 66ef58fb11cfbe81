"""DNS clients for ResolverComparisonTest, and a stand-in for the provider's resolvers.

serve IP...      answers A and TXT queries. The first label of a name is the delay in milliseconds,
                 or `second` for a name that the first server never answers.
CASE [SERVER]    prints the outcome of each lookup of a case; times go to standard error.
"""

import asyncio
import resource
import socket
import struct
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TYPES = {"A": 1, "SOA": 6, "MX": 15, "TXT": 16, "AAAA": 28, "SRV": 33}
CODES = {2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}
RECORDS = {1: socket.inet_aton("192.0.2.1"), 16: b"\x06v=spf1"}


def framed(message):
    return struct.pack("!H", len(message)) + message


async def read_frame(reader):
    return await reader.readexactly(int.from_bytes(await reader.readexactly(2)))


async def respond(query, is_first, send):
    label = query[13 : 13 + query[12]]
    if label == b"second" and is_first:
        return
    await asyncio.sleep(int(label) / 1000 if label.isdigit() else 0)
    end = query.index(0, 12) + 5
    kind = int.from_bytes(query[end - 4 : end - 2])
    data = RECORDS.get(kind)
    record = struct.pack("!HHHIH", 0xC00C, kind, 1, 1, len(data)) + data if data else b""
    send(query[:2] + struct.pack("!5H", 0x8180, 1, bool(data), 0, 0) + query[12:end] + record)


async def serve(ip, is_first):
    async def connection(reader, writer):
        try:
            while True:
                await respond(await read_frame(reader), is_first, lambda it: writer.write(framed(it)))
        except (EOFError, OSError):
            writer.close()

    datagrams = socket.socket(type=socket.SOCK_DGRAM)
    force_receive_buffer = 33
    datagrams.setsockopt(socket.SOL_SOCKET, force_receive_buffer, 8 << 20)
    datagrams.bind((ip, 53))
    datagrams.setblocking(False)
    async with await asyncio.start_server(connection, ip, 53, backlog=2048), asyncio.TaskGroup() as tasks:
        while True:
            query, client = await asyncio.get_running_loop().sock_recvfrom(datagrams, 512)
            tasks.create_task(respond(query, is_first, lambda it, to=client: datagrams.sendto(it, to)))


def question(name, kind="A"):
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    return struct.pack("!6H", 1, 0x100, 1, 0, 0, 0) + labels + struct.pack("!BHH", 0, TYPES[kind], 1)


def outcome(response):
    return CODES.get(response[3] & 15) or ("found" if response[7] else "empty")


async def udp(server, query, tries=1, timeout=15):
    with socket.socket(type=socket.SOCK_DGRAM) as client:
        client.setblocking(False)
        client.connect((server, 53))
        for attempt in range(tries):
            client.send(query)
            try:
                async with asyncio.timeout(timeout):
                    response = await asyncio.get_running_loop().sock_recv(client, 512)
            except TimeoutError:
                continue
            return outcome(response) + (" at a later try" if attempt else "")
    return "timeout"


async def tcp(server, query, pause=0):
    """With a pause, the connection is used a second time after it."""
    try:
        async with asyncio.timeout(20):
            reader, writer = await asyncio.open_connection(server, 53)
            for wait in [0, pause] if pause else [0]:
                await asyncio.sleep(wait)
                writer.write(framed(query))
                response = await read_frame(reader)
            writer.close()
            return outcome(response)
    except TimeoutError:
        return "timeout"
    except (EOFError, OSError):
        return "closed"


def by_libc(name):
    try:
        return "found" if socket.getaddrinfo(name, 80) else "empty"
    except socket.gaierror:
        return "failed"


async def report(title, *lookups):
    began = time.monotonic()
    counts = Counter(await asyncio.gather(*lookups))
    print(f"{title}: {dict(counts)} in {time.monotonic() - began:.1f} s", file=sys.stderr)
    return f"{title}: " + ", ".join(sorted({each.removesuffix(" at a later try") for each in counts}))


async def bursts(server):
    def names(count):
        return [f"500.n{number}.example.test" for number in range(count)]

    loop, threads = asyncio.get_running_loop(), ThreadPoolExecutor(300)
    return [
        await report("udp 300", *(udp(server, question(name), 5, 3) for name in names(300))),
        await report("udp 1000", *(udp(server, question(name), 5, 3) for name in names(1000))),
        await report("udp 2000", *(udp(server, question(name), 8, 3) for name in names(2000))),
        await report("tcp 300", *(tcp(server, question(name)) for name in names(300))),
        await report("libc 300", *(loop.run_in_executor(threads, by_libc, name) for name in names(300))),
    ]


async def delays(server):
    return await asyncio.gather(
        *(
            report(f"{ask.__name__} {label}", ask(server, question(f"{label}.example.test")))
            for ask in (udp, tcp)
            for label in (1000, 2000, 3000, 3800, 6000, "second")
        ),
        report("tcp idle", tcp(server, question("example.test"), pause=6)),
    )


async def types(server):
    return [await report(kind, udp(server, question("shop.example.test", kind))) for kind in TYPES]


async def main(case, *ips):
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    if case == "serve":
        await asyncio.gather(*(serve(ip, ip == ips[0]) for ip in ips))
    lines = Path("/etc/resolv.conf").read_text().splitlines()
    server = [*ips, *(line.split()[1] for line in lines if line.startswith("nameserver"))][0]
    print(*await {"bursts": bursts, "delays": delays, "types": types}[case](server), sep="\n")


asyncio.run(main(*sys.argv[1:]))

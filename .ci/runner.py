"""Runs tests of the last build from a queue, for .ci/all and .ci/explore."""

import fcntl
import os
import signal
import subprocess
import sys
import time
from collections import deque
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import TypeVar

CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "skep"
LOGS = Path("target/ci")
ME = f".ci/{Path(sys.argv[0]).name}"
Job = TypeVar("Job")
# The times of the signals that have asked the run to stop.
stops: list[float] = []


def say(*lines: str) -> None:
    print(f"{ME}: " + "\n".join(lines) + "\n", end="", flush=True)


def begin() -> None:
    """Locks the checkout, and lets signals stop the run in order."""
    os.chdir(Path(__file__).resolve().parent.parent)
    try:
        fcntl.flock(os.open(".ci", os.O_RDONLY), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        sys.exit(f"{ME}: another check runs in this checkout: wait for it, or use a second clone")
    LOGS.mkdir(parents=True, exist_ok=True)
    os.environ["PATH"] = f"{CACHE}/bin:{os.environ['PATH']}"
    for number in signal.SIGINT, signal.SIGQUIT, signal.SIGTERM, signal.SIGHUP:
        # A run under nohup has to outlive its terminal.
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda *_: stops.append(time.time()))


def succeeds(command: list[str], log: Path) -> bool:
    """Runs the command until it ends, hangs for an hour, or the run is stopped."""
    limited = ["timeout", "--verbose", "--kill-after=60", "60m", *command]
    with log.open("w") as output:
        process = subprocess.Popen(limited, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True)
    while process.poll() is None and not stops:
        time.sleep(0.2)
    process.terminate()
    if process.wait() != 0:
        # A test JVM that was stopped still has to take its lab down.
        with suppress(ProcessLookupError):
            for _ in range(60):
                os.killpg(process.pid, 0)
                time.sleep(1)
            os.killpg(process.pid, signal.SIGKILL)
    return process.returncode == 0


def prepare(step: str, *command: str) -> None:
    """Runs a step that the tests need, and exits unless it succeeds."""
    log = LOGS / f"{step}.log"
    say(f"{step} ({log})")
    if not succeeds(list(command), log):
        end = "".join(log.read_text(errors="replace").splitlines(keepends=True)[-25:])
        sys.exit(f"{ME}: stopped before any test ran" if stops else f"{end}{ME}: the {step} FAILED")


def maven(worker: int, *arguments: str) -> list[str]:
    """Returns a command that compiles nothing. Maven ends before C2 would pay for its work."""
    return [
        *("env", f"MAVEN_OPTS={os.environ.get('MAVEN_OPTS', '')} -XX:TieredStopAtLevel=1"),
        *("./mvnw", "--batch-mode", "test", "-Pbuilt,slow", "-Dskep.test.timeout=20m"),
        *("-Dsurefire.failIfNoSpecifiedTests=false", f"-DtempDir=surefire-{worker}", *arguments),
    ]


def drain(jobs: Iterable[Job], run: Callable[[Job, int], None], workers: int = 2) -> None:
    """Each worker takes the next job when it is free. `run` gets the job and the worker's number."""
    queue = deque(jobs)

    def work(worker: int) -> None:
        while not stops:
            try:
                job = queue.popleft()
            except IndexError:
                return
            run(job, worker)

    with ThreadPoolExecutor(workers) as pool:
        list(pool.map(work, range(workers)))

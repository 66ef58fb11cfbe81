#!/usr/bin/env python3
"""Reads Surefire's reports below the working directory.

reports.py check A,B   fails, and says why, if a test failed or was skipped, or if A or B did not run
reports.py times       prints the wall and CPU time of each module and of the 20 slowest classes, or with
                       --all of every class. A JVM's time includes the programs that it waited for. All
                       CPU is the machine's: it includes the lab's hosts, but also other test JVMs.
"""

import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

EXPECTED_SKIPS = {
    # CI runs as root, whom no file mode denies anything.
    "skep.client.SocketDeniedTest#a_closed_file_and_a_closed_directory_are_denied",
    # Compares the file that a developer names on the command line.
    "skep.compose.StackSpecsTest#the_file_that_is_asked_for_is_the_same_in_both",
    # Checks the weights of cgroup v1, which a machine with v2 lacks.
    "skep.lab.BusyHostsTest#a_busy_host_is_not_dead_and_a_dead_one_is_noticed",
}


def in_modules(pattern: str) -> list[Path]:
    """Returns the files that match the pattern in any module, at the top level or in `modules`."""
    return sorted([*Path().glob(f"*/{pattern}"), *Path("modules").glob(f"*/{pattern}")])


def module_of(report: Path) -> str:
    """Returns the directory of the report's module."""
    return str(report.parents[2])


def reports(name: str = "*") -> list[Path]:
    """Returns the reports of the classes with this simple or full name."""
    pattern = name if "." in name else f"*.{name}"
    return in_modules(f"target/surefire-reports/TEST-{pattern}.xml")


def class_name(report: Path) -> str:
    return report.stem.removeprefix("TEST-").partition("$")[0]


def failures(report: Path) -> Iterator[str]:
    try:
        suite = ElementTree.parse(report)
    except ElementTree.ParseError as error:
        yield f"{report} is damaged: {error}"
        return
    for case in suite.iter("testcase"):
        for failure in [*case.findall("failure"), *case.findall("error")]:
            lines = [line.strip() for line in (failure.text or "").splitlines() if line.strip()]
            message = [line for line in lines if not line.startswith("at ")]
            frames = [line for line in lines if line.startswith("at skep.")]
            yield f"{class_name(report)}#{case.get('name')} failed:"
            yield from (f"  {line[:200]}" for line in [*message[:12], *frames[:4]])


def skips(report: Path) -> Iterator[str]:
    cases = list(ElementTree.parse(report).iter("testcase"))
    # An assumption that fails in @BeforeAll can leave a report without test cases.
    if not cases:
        yield f"{class_name(report)} was skipped: none of its tests ran"
    for case in cases:
        name, skipped = f"{class_name(report)}#{case.get('name')}", case.find("skipped")
        # Parameters follow the method's name in parentheses.
        if skipped is not None and name.partition("(")[0] not in EXPECTED_SKIPS:
            reason = skipped.get("message") or skipped.text or "it gives no reason"
            yield f"{name} was skipped: {reason.splitlines()[0]}"


def check(required: list[str]) -> Iterator[str]:
    yield from (f"{name} did not run" for name in required if not reports(name))
    for report in reports():
        if faults := [*failures(report)] or [*skips(report)]:
            yield from faults[:40]
            yield f"to run only this class: ./test {class_name(report)}{' -Plab' if required else ''}"


@dataclass(frozen=True)
class Times:
    name: str
    wall: float
    jvm: float
    machine: float


def class_times(report: Path) -> Times:
    """The CPU times come from CpuTimes in the tests of `base`, which records them only on Linux."""
    suite = ElementTree.parse(report).getroot()
    cpu = report.with_name(f"{suite.attrib['name']}.cpu")
    jvm, machine = map(int, cpu.read_text().split()) if cpu.exists() else (0, 0)
    return Times(suite.attrib["name"], float(suite.attrib["time"]), jvm / 1000, machine / 1000)


def print_times(limit: int | None) -> None:
    modules: dict[str, list[Times]] = {}
    for report in reports():
        modules.setdefault(module_of(report), []).append(class_times(report))
    classes = sorted((row for rows in modules.values() for row in rows), key=lambda row: -row.wall)
    print("  wall  JVM's CPU  all CPU, in seconds")
    for name, rows in [*modules.items(), *((row.name, [row]) for row in classes[:limit])]:
        wall, jvm, machine = (
            sum(column) for column in zip(*((row.wall, row.jvm, row.machine) for row in rows))
        )
        print(f"{wall:6.1f}  {jvm:9.1f}  {machine:7.1f}  {name}")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["check", names]:
            sys.exit("\n".join(check(names.replace(",", " ").split())) or 0)
        case ["times"] | ["times", "--all"]:
            print_times(None if "--all" in sys.argv else 20)
        case _:
            sys.exit(__doc__)

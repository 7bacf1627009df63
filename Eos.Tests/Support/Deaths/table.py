"""Crosses each kind of writer and reader with each kind of death, on the first-day instance of site.sh."""

import argparse
import os
import shutil
import statistics
import sys
import tempfile
import time
import traceback
from collections.abc import Callable
from pathlib import Path

from instance import LAYOUTS, Instance
from load import KINDS, Load, create_workloads
from root_writers import RootWorkload
from row import DEATHS, ROLES, Row, choose_victim
from system import Failure

AIM_SECONDS = 15


def say(text: str) -> None:
    print(f"{time.strftime('%H:%M:%S')} {text}")


def selection(names: list[str]) -> Callable[[str], list[str]]:
    """Returns a parser of comma-separated names. The beginning of a name selects all that match."""

    def parse(text: str) -> list[str]:
        selected = []
        for prefix in text.split(","):
            matches = [name for name in names if name.startswith(prefix)]
            if not matches:
                raise argparse.ArgumentTypeError(f"'{prefix}' is not one of {', '.join(names)}")
            selected += matches
        return selected

    return parse


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="./eos chaos --power-loss")
    parser.add_argument("--dotnet-client", required=True, help=argparse.SUPPRESS)
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--bound", type=float, default=90)
    parser.add_argument("--keep-logs", action="store_true")
    choices = {"deaths": list(DEATHS), "writers": list(KINDS), "layouts": list(LAYOUTS), "roles": ROLES}
    for option, names in choices.items():
        parser.add_argument(f"--{option}", type=selection(names), default=names)
    return parser.parse_args()


def verify(instance: Instance, row: Row) -> list[str]:
    """A workload that has failed or still waits does not know what its last call has stored."""
    readers = [instance.webdav(machine.name) for machine in instance.machines]
    faults = []
    for workload in row.workloads:
        try:
            if not workload.failure and not workload.is_running:
                workload.verify(readers)
        except Failure as failure:
            faults.append(f"{row.death}: {workload.label}: {failure}")
    return faults


def report_row(row: Row) -> list[str]:
    stalls = sorted((*workload.longest_stall(row.died_at), workload.label) for workload in row.workloads)
    for seconds, began, label in reversed([stall for stall in stalls[:-3] if stall[0] > AIM_SECONDS] + stalls[-3:]):
        say(f"  {label} stalled for {seconds:.1f} s, from {began - row.died_at:+.1f} s")
    errors = sum(workload.errors for workload in row.workloads if isinstance(workload, RootWorkload))
    say(f"  the death lasted {row.ended_at - row.died_at:.0f} s; root:// clients of the victim got {errors} errors")

    faults = [f"{row.death}: {workload.label} hangs" for workload in row.hanging]
    return faults + [f"{row.death}: {one.label} has failed: {one.failure}" for one in row.workloads if one.failure]


def format_cell(rows: list[Row], kind: str) -> str:
    """The stall of a kind in one row is the longest of all its layouts and files."""
    workloads = [(row, workload) for row in rows for workload in row.workloads if workload.kind == kind]
    if any(workload in row.hanging for row, workload in workloads):
        return "HANGS"
    if any(workload.failure for _, workload in workloads):
        return "FAILS"
    stalls = [max(one.longest_stall(row.died_at)[0] for own, one in workloads if own is row) for row in rows]
    return f"{max(stalls):.1f}" if len(rows) == 1 else f"{statistics.median(stalls):.1f} / {max(stalls):.1f}"


def print_table(rows: list[Row], kinds: list[str]) -> None:
    deaths = {row.death: [other for other in rows if other.death == row.death] for row in rows}
    print("The longest stall in seconds" + (", as median / max of the rounds:" if len(rows) > len(deaths) else ":"))
    print(f"{'':18}" + "".join(f"{death:>13}" for death in deaths))
    for kind in kinds:
        print(f"{kind:18}" + "".join(f"{format_cell(own, kind):>13}" for own in deaths.values()))


def keep_logs() -> None:
    folder = Path(tempfile.mkdtemp(prefix="eos-deaths-"))
    for log in Path("/mnt").glob("*/*log"):
        if log.parent.name.startswith(("host", "box", "laptop")):
            shutil.copy(log, folder / f"{log.parent.name}-{log.name}")
    print(f"The logs are in {folder}")


def run_rows(instance: Instance, options: argparse.Namespace, rows: list[Row], faults: list[str]) -> None:
    """Each round gives each death the next role. A client that still waits would spoil the later rows."""
    for round_number in range(options.rounds):
        for number, death in enumerate(options.deaths):
            victim = choose_victim(instance, options.roles[(round_number + number) % len(options.roles)])
            load = Load(instance, len(rows) + 1, victim.name, options.layouts)
            row = Row(instance, victim, death, create_workloads(load, options.writers), options.bound)
            row.run(say)
            rows.append(row)
            faults += report_row(row) + verify(instance, row)
            if any(workload.is_running for workload in row.workloads):
                return

    # A later death must not destroy what an earlier row has stored.
    faults += [fault for row in rows[:-1] for fault in verify(instance, row) if fault not in faults]


def main() -> int:
    options = parse_options()
    os.umask(0o077)  # `eos sync` refuses to open a folder of the home to others.
    instance = Instance(options.dotnet_client)
    rows: list[Row] = []
    faults: list[str] = []
    try:
        run_rows(instance, options, rows, faults)
    except Failure as failure:
        faults.append(str(failure))
    finally:
        instance.stop_clients()

    if rows:
        print_table(rows, options.writers)
    for fault in faults:
        print(f"FAULT: {fault}")
    if faults or options.keep_logs:
        keep_logs()
    if not faults:
        print("Everybody went on, and every acknowledged byte is stored exactly once.")
    return 1 if faults else 0


if __name__ == "__main__":
    # The XRootD library would wait at the exit for the files that it still has open on a dead server.
    try:
        os._exit(main())
    except (Failure, OSError):
        traceback.print_exc(file=sys.stdout)
        os._exit(1)

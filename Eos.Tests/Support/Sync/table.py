#!/usr/bin/python3 -Bu
"""
Crosses each kind of change on a laptop with each kind of change in the instance, with Nextcloud's real client.

No save may be lost, no other user may read a private one, and the client must go on syncing. It needs root, and
runs its node in namespaces of its own. A pair's name is TIMING/PLACE/TREE/LAPTOP-CHANGE/INSTANCE-CHANGE.
"""

import argparse
import collections
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from column import COLLEAGUE, READER, Column, Site
from node import Node
from pairs import Pair, list_pairs

PARALLEL_COLUMNS = 4
SYNCS_BEFORE_FINISH = 2
START = time.monotonic()


def parse_arguments() -> argparse.Namespace:
    cache = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache"))
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the folder of the program eos")
    parser.add_argument("--release", type=Path, help="that of the last release; without it, no upgrade is tested")
    parser.add_argument("--only", default="", help="a regular expression that the names of pairs must contain")
    parser.add_argument("--full", action="store_true", help="cross all places, timings and late saves; takes hours")
    parser.add_argument("--list", action="store_true", help="only print the names of the pairs")
    parser.add_argument("--logs", type=Path, help="where a failure leaves a folder with its logs; default: /tmp")
    parser.add_argument("--client", type=Path, default=cache / "eos/sync-client/nextcloudcmd")
    parser.add_argument("--isolated", action="store_true", help=argparse.SUPPRESS)
    return parser.parse_args()


def say(text: str) -> None:
    print(f"{time.monotonic() - START:4.0f} s: {text}", flush=True)


def for_each(columns: list[Column], step: Callable[[Column], object], what: str) -> None:
    with ThreadPoolExecutor(PARALLEL_COLUMNS) as pool:
        list(pool.map(step, columns))
    say(what)


def set_up(node: Node, pairs: list[Pair], client: Path, logs: Path) -> list[Column]:
    """Returns columns whose laptops have downloaded their trees."""
    groups = collections.defaultdict(list)
    for pair in pairs:
        groups[pair.timing, pair.in_instance.name].append(pair)
    columns = [Column(f"user{group[0].folder.removeprefix('pair')}", group) for group in groups.values()]

    owners = {user: user for user in (COLLEAGUE, READER, *(column.user for column in columns))}
    owners |= {f"{column.user}-{label}": column.user for column in columns for label in ("first", "second")}
    output = node.run(
        f"user add {COLLEAGUE}",
        f"user add {READER}",
        *(line for column in columns for line in column.list_accounts()),
        *(f"password new --user {user} {label}" for label, user in owners.items()),
    )
    passwords = dict(zip(owners, re.findall(r"^eos-\S+", output, re.MULTILINE), strict=True))
    site = Site(node, client, node.data.with_name(f"{node.data.name}-laptops"), logs, passwords)

    # A node applies new accounts and shares within two seconds.
    time.sleep(2)
    for_each(columns, lambda column: column.set_up(site), f"the instance has the trees of {len(pairs)} pairs")
    for_each(columns, Column.download, "the laptops have them")
    return columns


def run_table(pairs: list[Pair], arguments: argparse.Namespace, work: Path, logs: Path) -> None:
    is_upgrade = pairs[0].timing != "current"
    name = "upgraded" if is_upgrade else "current"
    node = Node(work / name, logs / f"{name}-node.log")
    try:
        node.start(arguments.release if is_upgrade else arguments.program)
        columns = set_up(node, pairs, arguments.client, logs)
        if is_upgrade:
            node.start(arguments.program)
        for_each(columns, Column.make_changes, "both sides have changed")
        if is_upgrade:
            early = [column for column in columns if column.pairs[0].timing == "before-finish"]
            for number in range(1, SYNCS_BEFORE_FINISH + 1):
                for_each(early, Column.sync, f"sync {number} before the end of the upgrade is done")
            node.run("upgrade finish")
        for_each(columns, Column.settle, "the laptops have settled")
        say(f"they needed up to {max(column.syncs for column in columns)} syncs")
    finally:
        node.stop()


def report(pairs: list[Pair], logs: Path) -> bool:
    """Prints the findings, and returns whether there are none."""
    failed = [pair for pair in pairs if pair.findings]
    with (logs / "history.txt").open("w") as history:
        for pair in failed:
            print(*(f"{pair.name}: {finding}" for finding in pair.findings.values()), sep="\n")
            title = f"{pair.name} in {pair.folder}"
            print(title, *pair.findings.values(), *pair.history, sep="\n  ", file=history)
    kinds = collections.Counter(kind for pair in failed for kind in {kind for kind, _ in pair.findings})
    details = "".join(f", {count} {kind}" for kind, count in sorted(kinds.items()))
    say(f"{len(pairs)} pairs, {len(failed)} failed{details}")
    return not failed


def run_isolated(pairs: list[Pair], arguments: argparse.Namespace) -> bool:
    """The node and the laptops keep their files in memory, which ends with the mount namespace."""
    logs = Path(tempfile.mkdtemp(prefix="sync-table-", dir=arguments.logs)).absolute()
    work = logs / "work"
    work.mkdir()
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "work", work], check=True)
    os.environ["HOME"] = str(work)

    has_passed = False
    try:
        for is_upgrade in (False, True):
            if part := [pair for pair in pairs if (pair.timing != "current") == is_upgrade]:
                run_table(part, arguments, work, logs)
        has_passed = report(pairs, logs)
    finally:
        subprocess.run(["umount", "--lazy", work], check=True)
        work.rmdir()
        if not has_passed:
            print(f"the logs, and history.txt with the trees after each sync, are in {logs}")
        else:
            shutil.rmtree(logs)
    return has_passed


def main() -> int:
    arguments = parse_arguments()
    pairs = [
        pair
        for pair in list_pairs(is_full=arguments.full)
        if re.search(arguments.only, pair.name) and (arguments.release or pair.timing == "current")
    ]
    if not pairs:
        sys.exit(f"no pair matches '{arguments.only}'")
    if arguments.list:
        print(*(pair.name for pair in pairs), sep="\n")
        return 0
    if arguments.isolated:
        return 0 if run_isolated(pairs, arguments) else 1

    # The node runs long enough to gain from recompilation, which tests otherwise turn off.
    unwanted = re.compile("EOS|XDG_|DOTNET_TC_|.*_proxy", re.IGNORECASE)
    variables = {name: value for name, value in os.environ.items() if not unwanted.match(name)}
    variables |= {"PATH": f"{os.environ['PATH']}:/usr/sbin", "EOS_QUIET": "1"}
    script = [sys.executable, "-Bu", *sys.argv, "--client", str(arguments.client), "--isolated"]
    os.execvpe("unshare", ["unshare", "-nmpf", "--kill-child", "--mount-proc", *script], variables)


if __name__ == "__main__":
    sys.exit(main())

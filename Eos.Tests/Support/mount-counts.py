"""Counts the requests of everyday programs on a mount, for MountRequestCountTests.

The arguments name workloads. A and B are one directory on two mounts, and L is a local one. The script prints the
requests for each item of a workload, and fails if that exceeds the workload's limit.
"""
import collections
import os
import random
import re
import subprocess
import sys
import tempfile
import time

A, L = os.environ["A"], os.environ["L"]
FILES, REPEATS = 300, 50
ATTEMPTS = 3

# A mount renews its leases at each of its four ticks, and when its wait for a recall times out.
RENEWALS_PER_SECOND = 5
GIT = "git -c user.name=a -c user.email=a@example.org -c 'safe.directory=*' -c gc.auto=0 -c maintenance.auto=false"
NUMBERS = f"$(seq {REPEATS})"
FILL = f"for n in {NUMBERS}; do echo text > f$n; done"
TRANSACTIONS = f"seq {REPEATS} | sed 's/.*/insert into t values(&);/' | sqlite3 db"
WORK = f"for n in {NUMBERS}; do echo text > $0$n; chmod 600 $0$n; mv $0$n $0$n.done; rm $0$n.done; done"

Workload = collections.namedtuple("Workload", "items limit prepare run")
WORKLOADS = {
    "tar": Workload(FILES, 2.6, "", "tar xf $L/tree.tar --no-same-owner"),
    "rsync": Workload(FILES, 7, "", "rsync -rlpt $L/tree/ copy"),
    "clone": Workload(FILES, 3.3, "", f"{GIT} clone -q file://$L/repo repo"),
    "commit": Workload(FILES, 7, f"tar xf $L/tree.tar; {GIT} init -q", f"{GIT} add . && {GIT} commit -qm first"),
    "sqlite": Workload(REPEATS, 9, "sqlite3 db 'create table t(x)'", TRANSACTIONS),
    "mkdir": Workload(REPEATS, 1, "", f"for n in {NUMBERS}; do mkdir d$n; done"),
    "chmod": Workload(REPEATS, 1, FILL, f"for n in {NUMBERS}; do chmod 600 f$n; done"),
    "rename": Workload(REPEATS, 1, FILL, f"for n in {NUMBERS}; do mv f$n g$n; done"),
    "move": Workload(REPEATS, 1, f"mkdir d; {FILL}", f"for n in {NUMBERS}; do mv f$n d/f$n; done"),
    "unlink": Workload(REPEATS, 1, FILL, f"for n in {NUMBERS}; do rm f$n; done"),
    "rmdir": Workload(REPEATS, 1, f"for n in {NUMBERS}; do mkdir d$n; done", f"for n in {NUMBERS}; do rmdir d$n; done"),
    "append": Workload(REPEATS, 2.2, "echo first > log", f"for n in {NUMBERS}; do echo $n >> log; done"),
    # A mount that gives up its lease at each change needs nine requests for a round.
    "shared": Workload(2 * REPEATS, 9, "", f"bash -ec '{WORK}' a & cd $B/${{PWD##*/}}; bash -ec '{WORK}' b; wait $!"),
}


def shell(line, folder):
    subprocess.run(["bash", "-ec", line], cwd=folder, check=True)


def make_tree():
    """Ten small files lie in each directory, and ten of those in each directory above."""
    draw = random.Random(1)
    for n in range(FILES):
        os.makedirs(folder := f"{L}/tree/d{n // 100}/d{n // 10}", exist_ok=True)
        with open(f"{folder}/f{n}.txt", "w") as file:
            file.write(draw.randbytes(int(draw.lognormvariate(7.6, 1.2)) + 1).hex())
    shell(f"tar cf tree.tar tree; cp -a tree repo; cd repo; {GIT} init -q; {GIT} add .; {GIT} commit -qm first", L)


def read_totals():
    totals = collections.Counter()
    statistics = subprocess.check_output(["eos", "ns", "stat", "-m"], text=True)
    for command, total in re.findall(r"cmd=(\w+) total=(\d+)", statistics):
        totals[command] += int(total)
    for own in "NsStat", "NsCompactStatus", "FileInfo", "Version":
        del totals[own]
    return totals


def count(name, workload, mounts):
    """Returns the requests by command, without the renewals that mounts send as time passes."""
    folder = tempfile.mkdtemp(prefix=name, dir=A)
    shell(f"{workload.prepare}\nsleep 1; ls -lR > /dev/null; sleep 0.6", folder)
    began, before = time.monotonic(), read_totals()
    shell(workload.run, folder)
    requests = read_totals() - before
    return requests - collections.Counter(Leases=int(mounts * RENEWALS_PER_SECOND * (time.monotonic() - began)))


def is_within_limit(name, workload):
    """A busy machine can let the leases lapse, so a workload gets several attempts."""
    for _ in range(ATTEMPTS):
        requests = count(name, workload, mounts=2 if name == "shared" else 1)
        each = round(requests.total() / workload.items, 1)
        print(f"{name}: {each} requests each, at most {workload.limit}; {dict(requests.most_common())}", flush=True)
        if each <= workload.limit:
            return True
    return False


def run(*names):
    make_tree()
    excessive = [name for name in names if not is_within_limit(name, WORKLOADS[name])]
    assert not excessive, excessive


run(*sys.argv[1:])

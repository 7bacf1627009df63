"""random-changes.py DIRECTORY SEED COUNT: changes of every kind on a mount, with swaps of files and directories."""
import ctypes, os, random, shutil, sys

top, chance = sys.argv[1], random.Random(int(sys.argv[2]))


def walk():
    found = [(folder, names) for folder, _, names in sorted(os.walk(top))]
    files = [f"{folder}/{name}" for folder, names in found for name in sorted(names)]
    return [folder for folder, _ in found], [file for file in files if not os.path.islink(file)]


def write(path, mode):
    with open(path, mode) as file:
        file.write(chance.randbytes(chance.choice([0, 10, 10, 5000, 100_000])))


def swap(one, other):
    ctypes.CDLL(None).renameat2(-100, one.encode(), -100, other.encode(), 2)


for _ in range(int(sys.argv[3])):
    folders, files = walk()
    new = f"{chance.choice(folders)}/{chance.choice('abcdef')}"
    file, folder = chance.choice(files or [f"{top}/none"]), chance.choice(folders[1:] or [f"{top}/none"])
    any_one = chance.choice([file, folder])
    changes = [
        *[lambda: os.path.islink(new) or write(new, "wb")] * 5,
        *[lambda: os.mkdir(new)] * 3,
        *[lambda: os.rename(any_one, new)] * 3,
        *[lambda: swap(any_one, chance.choice(files + folders[1:] or [new]))] * 3,
        lambda: write(file, chance.choice(["ab", "r+b"])),
        lambda: os.truncate(file, 3),
        lambda: os.link(file, new),
        lambda: os.symlink("elsewhere", new),
        lambda: os.chmod(any_one, chance.choice([0o700, 0o750, 0o2755])),
        lambda: os.chown(any_one, chance.randrange(4000, 4003), 4000),
        lambda: os.utime(any_one, ns=(0, chance.randrange(1, 10**18))),
        lambda: os.setxattr(any_one, "user.note", chance.randbytes(3)),
        lambda: os.unlink(file),
        lambda: chance.random() < 0.3 and shutil.rmtree(folder),
    ]
    try:
        chance.choice(changes)()
    except OSError:
        pass  # many are impossible, and the mirror must follow whatever was done

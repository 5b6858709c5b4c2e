"""Power cuts under writes, compactions and defragmentations lose no acknowledged write, and no line of the audit log. Without fsync, the same cut must lose some.

usage: power-cuts:ARCHITECTURE:FILE_SYSTEM:CUTS
"""
import concurrent.futures
import contextlib
import itertools
import os
import random
import sys
import threading
import time
from typing import Callable, Iterator, Sized

from gateway import Failed, Gateway, Record, missing, until
from guest import PORT, Guest

# A certificate that the member writes must survive too. Frequent snapshots let a start depend on the database, and not only on the log.
PEER = "https://127.0.0.1:2380"
FLAGS = ["--snapshot-count=50", "--peer-auto-tls", f"--listen-peer-urls={PEER}", f"--initial-advertise-peer-urls={PEER}", f"--initial-cluster=default={PEER}"]

acknowledged: dict[str, Record] = {}
numbers = itertools.count()
defragmented: list[int] = []


def write(member: Gateway) -> None:
    key = f"k/{next(numbers)}"
    acknowledged[key] = member.put(key, os.urandom(random.randrange(1 << random.randrange(4, 17))))
    # Without a pause, the writers leave a defragmentation little of the guest's only core, and the database grows meanwhile.
    time.sleep(random.uniform(0, 0.04))


def keep_up(member: Gateway) -> None:
    for _ in range(10):
        member.put("history", os.urandom(5000))
    defragmented.append(member.compact_and_defragment())


@contextlib.contextmanager
def load_until_cut(guest: Guest, *load: Callable[[Gateway], None]) -> Iterator[None]:
    """Repeats each piece of work in a thread of its own, and cuts the power when the block ends. No call may fail before that."""
    is_cut = threading.Event()

    def repeat(work: Callable[[Gateway], None]) -> None:
        member = Gateway(PORT)
        try:
            while True:
                work(member)
        except Failed:
            if not is_cut.is_set():
                raise

    with concurrent.futures.ThreadPoolExecutor(len(load)) as pool:
        threads = [pool.submit(repeat, work) for work in load]
        try:
            yield
        finally:
            is_cut.set()
            guest.cut_power()
            for thread in threads:
                thread.result()


def await_more(what: str, done: Sized, count: int) -> None:
    goal = len(done) + count
    until(f"{count} more {what}", lambda: len(done) >= goal)


def lost_after_start(guest: Guest, *flags: str) -> list[str]:
    guest.boot()
    return missing(acknowledged, guest.start_member(*flags).records("k/"))


def cut_audit_log(guest: Guest) -> None:
    """The file and its directories are new, so their names must be durable too."""
    earlier = set(acknowledged)
    guest.stop_member()
    guest.start_member(*FLAGS, "--audit-log=/data/logs/tenet/audit.log")
    with load_until_cut(guest, write, write, write):
        await_more("writes", acknowledged, 50)
    assert not lost_after_start(guest, *FLAGS)
    recorded = guest.sh("""awk -F '"key":"|"}' '/"outcome":"ok"/ {print $2}' /data/logs/tenet/audit.log""").split()
    lost = acknowledged.keys() - earlier - set(recorded)
    assert not lost, f"the audit log lacks {len(lost)} of {len(acknowledged) - len(earlier)} acknowledged writes"


def main(architecture: str, file_system: str, cuts: int) -> None:
    with Guest(architecture, file_system) as guest:
        guest.boot()
        guest.start_member(*FLAGS)
        for cut in range(cuts):
            with load_until_cut(guest, write, write, write, keep_up):
                # The first cut comes while the member's directories are new. The others come at any point of the upkeep.
                await_more("defragmentations", defragmented, 1 if cut else 0)
                await_more("writes", acknowledged, random.randrange(1, 300) if cut else 1)
            lost = lost_after_start(guest, *FLAGS)
            assert not lost, f"cut {cut + 1} has lost {len(lost)} of {len(acknowledged)} acknowledged writes, such as {lost[0]}"
        cut_audit_log(guest)
        kept = len(acknowledged)

        # The control has no upkeep. Without fsync, that can leave files with which no member starts, and then no write could be counted.
        guest.stop_member()
        guest.start_member(*FLAGS, "--unsafe-no-fsync")
        with load_until_cut(guest, write, write, write):
            await_more("writes", acknowledged, 100)
        lost = lost_after_start(guest, *FLAGS)
        assert lost, "the control has lost no write without fsync, so these power cuts show nothing"
        print(f"Linux {guest.sh('uname -r')}: {cuts} cuts and {len(defragmented)} defragmentations lost none of {kept} writes."
              f" Without fsync, one cut lost {len(lost)} of {len(acknowledged) - kept}")


main(sys.argv[1], sys.argv[2], int(sys.argv[3]))

"""A member keeps within the limits of cgroup v2, and follows their changes. The kernel enforces them.

usage: cgroup:ARCHITECTURE
"""
import os
import re
import sys

from gateway import MIB, Failed, Gateway, Record, missing, until
from guest import Guest

# docs/reference/memory.md: the MiB of state above which puts are refused, for each memory limit.
STATE_MAX = {128: 33.6, 192: 67.2, 256: 100.8}

acknowledged: dict[str, Record] = {}


def counter(guest: Guest, file: str, name: str) -> int:
    return int(dict(line.split() for line in guest.sh(f"cat pod/member/{file}").splitlines())[name])


def cores_of_member(guest: Guest) -> int:
    return int(re.findall(r'"max-cpu-available":(\d+)', guest.console())[-1])


def require_plan(member: Gateway, mebibytes: int) -> None:
    until(f"the member plans with {mebibytes} MiB", lambda: abs(member.metric("tenet_memory_state_max_bytes") / MIB - STATE_MAX[mebibytes]) < 1, 60)


def grow_index(member: Gateway) -> bool:
    """The index has the keys in memory, so long ones fill it soon. Returns whether there was room."""
    key = f"k/{len(acknowledged)}/{'k' * 200_000}"
    try:
        acknowledged[key] = member.put(key, b"v")
    except Failed as refusal:
        assert "fill the memory limit" in str(refusal), refusal
        return False
    return True


def follow_memory(guest: Guest, member: Gateway) -> None:
    require_plan(member, 128)
    while grow_index(member):
        assert len(acknowledged) < 400, "the member takes more keys than its limit allows"
    assert len(acknowledged) > 100, "the member refuses keys long before its limit"

    guest.sh("echo 256M >pod/member/memory.max")
    require_plan(member, 256)
    for _ in range(10):
        assert grow_index(member), "the member does not use its higher limit"

    guest.sh("echo 192M >pod/memory.max")
    require_plan(member, 192)
    until("the runtime has the parent's limit", lambda: f'"heap-bytes":{144 * MIB}' in guest.console())

    # The files' pages count too. Write until the kernel has had to take some back.
    def presses_on_limit() -> bool:
        member.put("large", os.urandom(MIB))
        return guest.sh("grep '^max ' pod/memory.events.local") != "max 0"
    until("the cgroup reaches its limit", presses_on_limit)
    for _ in range(10):
        member.put("large", os.urandom(MIB))
    assert counter(guest, "memory.events", "oom_kill") == 0, "the kernel has killed the member"


def follow_processor(guest: Guest, member: Gateway) -> None:
    guest.sh("echo 10000 100000 >pod/member/cpu.max")
    throttled = counter(guest, "cpu.stat", "nr_throttled")

    def is_throttled() -> bool:
        for _ in range(10):
            key = f"k/small/{len(acknowledged)}"
            acknowledged[key] = member.put(key, os.urandom(100))
        return counter(guest, "cpu.stat", "nr_throttled") > throttled + 30
    until("the kernel throttles the member", is_throttled)
    guest.sh("echo max >pod/member/cpu.max")


def main(architecture: str) -> None:
    with Guest(architecture, "ext4", cores=2) as guest:
        guest.boot()
        guest.sh("echo 128M >pod/member/memory.max; echo 90000 100000 >pod/member/cpu.max")
        member = guest.start_member()
        assert cores_of_member(guest) == 1, "the member does not count its cores by cpu.max"
        follow_memory(guest, member)
        follow_processor(guest, member)

        # The control: this kernel does kill a member above its limit.
        guest.sh("echo 8M >pod/member/memory.max")
        until("the kernel kills the member", lambda: "the member has ended with 137" in guest.console())
        assert counter(guest, "memory.events", "oom_kill") > 0, "the member was not killed for its memory"
        guest.sh("echo max >pod/member/memory.max")
        member = guest.start_member()
        require_plan(member, 192)
        assert cores_of_member(guest) == 2, "the member does not count all cores without cpu.max"
        assert not missing(acknowledged, member.records("k/")), "writes are lost"
        print(f"Linux {guest.sh('uname -r')}: the member followed 128, 256 and 192 MiB, served with a tenth of a core, and kept {len(acknowledged)} writes")


main(sys.argv[1])

"""Gray failures: a member answers heartbeats, but cannot do its work. Each story runs in namespaces of its own (run.sh)."""
import glob
import os
import pathlib
import signal
import socket
import sys
import time

from host import ROOT, attempt, b64, now, sh, spawn, throughout, until
from lab import ETCD, Lab

STORIES = {}

# Longer than a member takes to find a thread that hangs.
PULSE_SECONDS = 50


def story(members):
    return lambda run: STORIES.setdefault(run.__name__, (members, run))


class Systemd:
    """Receives a member's messages for a watchdog of 8 s."""

    def __init__(self, member):
        self.socket, self.fed_at = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM), None
        self.socket.bind(f"{ROOT}/{member}.notify")
        member.variables = {"NOTIFY_SOCKET": self.socket.getsockname(), "WATCHDOG_USEC": "8000000"}
        spawn(self._listen)

    def _listen(self):
        while self.socket.recv(64) in (b"READY=1", b"WATCHDOG=1"):
            self.fed_at = now()

    def is_fed(self):
        return now() - self.fed_at < 8


def storage_outage(lab, reason):
    units = [Systemd(member) for member in lab.members]
    for member in lab.members:
        member.mount_disk()
    leader = lab.start()[0]
    lab.members[0].hold_lock()
    watches = [member.watch("afterwards", 20) for member in lab.members]
    with lab.frozen(*lab.members):
        assert not attempt(leader.put)
        for member in lab.members:
            until(f"{member} says why it is not ready", lambda: member.fails("/readyz", reason) and member.fails("/health", reason), 10)
        until("status names the stall", lambda: leader.findings() == {"stalled"})
        throughout("all are alive", lambda: all(member.passes("/livez") for member in lab.members) and all(unit.is_fed() for unit in units), PULSE_SECONDS)
        assert leader.leads()
    lab.require_writes()
    until("all are ready", lambda: all(member.passes("/readyz") for member in lab.members))
    until("status finds nothing", lambda: not leader.findings())
    assert leader.count("lock/") == 1
    leader.put("afterwards")
    assert all("events" in next(watch).get("result", {}) for watch in watches)


@story(3)
def all_disks_hang(lab):
    storage_outage(lab, "write-ahead log does not answer")


@story(1)
def the_only_disk_hangs(lab):
    storage_outage(lab, "consensus loop stands still")


@story(3)
def followers_disks_hang(lab):
    for member in lab.members:
        member.mount_disk()
    leader, first, second = lab.start()
    watch = first.watch("other", 20)
    with lab.frozen(first):
        leader.put()
        assert "no leader" in str(next(watch))
        assert leader.passes("/readyz") and second.passes("/readyz")
        with lab.frozen(second):
            assert not attempt(leader.put)
            until("the leader is not ready", lambda: leader.fails("/readyz", "not being committed"), 10)
    lab.require_writes()
    assert leader.leads()


@story(3)
def removals_beside_a_frozen_disk(lab):
    for member in lab.members:
        member.mount_disk()
    leader, frozen, sound = lab.start()
    ids = {member: {"ID": member.put()["header"]["member_id"]} for member in lab.members}
    sh(f"fallocate -l $(($(df -B1 --output=avail {sound.directory} | tail -1) - 100000000)) {sound.volume}/disk/ballast")
    until("status names the full disk", lambda: leader.findings() == {"disk-nearly-full"})
    os.remove(f"{sound.volume}/disk/ballast")
    until("status finds nothing", lambda: not leader.findings())
    with lab.frozen(frozen):
        for asked, removed in (sound, leader), (leader, sound):
            assert "unhealthy cluster" in str(next(asked.stream("cluster/member/remove", ids[removed], 10)))
        sound.call("cluster/member/remove", ids[frozen])
        sound.put()


@story(3)
def the_disk_of_etcd_hangs(lab):
    """Only its log is there. If a commit of its database hung, etcd would not answer at all."""
    for member in lab.members:
        member.mount_disk()
        member.flags.append(f"--wal-dir={member.volume}/disk/wal")
        member.directory = member.volume + "/data"
    leader, etcd, sound = lab.start()
    etcd.end()
    etcd.program = ETCD
    etcd.start()
    lab.require_writes()
    usual = {"no-report", "versions-differ"}
    with lab.frozen(etcd):
        removal = {"ID": sound.put()["header"]["member_id"]}
        until("status names it", lambda: sound.findings() - usual == {"peer-stalled"})
        assert "unhealthy cluster" in str(next(leader.stream("cluster/member/remove", removal, 10)))
    until("status finds no problem", lambda: sound.findings() == usual)
    until("the removal is allowed", lambda: leader.call("cluster/member/remove", removal, 10))
    etcd.put()


@story(3)
def the_leader_cannot_apply(lab):
    for member in lab.members:
        member.mount_disk()
        member.flags.append(f"--wal-dir={member.volume}/wal")
    leader, follower, _ = lab.start("--memory-limit=256MiB")
    with lab.frozen(leader):
        for _ in range(160):
            until("a healthy member takes a write", lambda: follower.put(value="v" * 400_000), 15)
        until("it is not ready", lambda: leader.fails("/readyz", "not being applied"))
        until("it hands over", lambda: not leader.leads())
    lab.require_writes()


@story(3)
def a_slow_disk(lab):
    for member in lab.members:
        member.mount_disk()
    leader, slow, _ = lab.start()

    def is_named():
        for _ in range(3):
            with lab.frozen(slow):
                leader.put()
                time.sleep(0.8)
            slow.put()
        return leader.problems() == [("disk-slow", {slow.name})]
    until("status names it", is_named, 60)
    until("status finds nothing", lambda: all(slow.put() for _ in range(200)) and not leader.findings(), 150)


@story(3)
def a_leader_crashes_beside_etcd(lab):
    """Each election needs the vote of etcd, and tells it of the earlier ones."""
    etcd, victim, _ = lab.members
    etcd.program = ETCD
    lab.start()
    for _ in range(4):
        until("status finds no problem", lambda: not victim.problems())
        target = {"targetID": victim.put()["header"]["member_id"]}
        until("it leads", lambda: victim.leads() or not next(lab.leader().stream("maintenance/transfer-leadership", target, 10)))
        lab.require_writes()
        victim.end(signal.SIGKILL)
        until("the others go on", etcd.put)
        victim.start()
        lab.require_writes()
    until("status names it", lambda: etcd.problems() == [("elections-frequent", {victim.name})])


@story(3)
def a_wrong_clock_beside_etcd(lab):
    etcd, wrong, right = lab.members
    clock = pathlib.Path(ROOT, "clock")
    clock.write_text("+3d")
    etcd.program = ETCD
    wrong.variables = {"LD_PRELOAD": glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")[0], "FAKETIME_TIMESTAMP_FILE": str(clock), "FAKETIME_CACHE_DURATION": "1",
                       "FAKETIME_DONT_FAKE_MONOTONIC": "1", "FAKETIME_FORCE_MONOTONIC_FIX": "0", "FAKETIME_DISABLE_SHM": "1"}
    lab.start()
    until("status names it", lambda: right.problems() == [("clocks-differ", {wrong.name})])
    throughout("it names no other", lambda: right.problems() == [("clocks-differ", {wrong.name})], 10)
    clock.write_text("+0")
    until("status finds no problem", lambda: not right.problems())


def preferred_returns(lab, closed):
    leader, preferred, bystander = lab.start()
    preferred.end()
    preferred.flags.append("--leader-priority=10")
    with lab.firewall(closed(leader, preferred, bystander)):
        preferred.start()
        lab.require_writes()
        throughout("the leader stays", leader.leads, 20)
    until("the preferred member leads", preferred.leads, 60)


@story(3)
def priority_behind_a_firewall(lab):
    preferred_returns(lab, lambda leader, preferred, bystander: [(leader, preferred), (bystander, preferred)])


@story(3)
def priority_beside_a_broken_link(lab):
    preferred_returns(lab, lambda _, preferred, bystander: [(preferred, bystander), (bystander, preferred)])


@story(3)
def leader_behind_a_firewall(lab):
    leader, closed, bystander = lab.start()
    closed.end()
    with lab.firewall([(leader, closed), (bystander, closed)]):
        closed.start()
        for member in lab.members:
            member.hold_lock()
        attempt(lambda: leader.call("maintenance/transfer-leadership", {"targetID": closed.put()["header"]["member_id"]}))
        until("it passes the leadership on", lambda: "cannot connect to this member" in closed.log.read_text() and not closed.leads())
        successor = lab.leader()
        throughout("all keep their locks", lambda: successor.leads() and successor.count("lock/") == 3, 15)
        until("status names the closed port", lambda: leader.findings() == {"peer-one-way"})
    until("status finds nothing", lambda: not leader.findings())


@story(3)
def rollback_beside_a_distant_member(lab):
    keeper = lab.members[0]
    lab.move_away(keeper, 0.7)
    lab.start("--heartbeat-interval=500", "--election-timeout=5000")
    for number in range(2):
        for member in keeper.others:
            with member.paused():
                sh(f"cp -a --sparse=always {member.directory} {member.volume}/old")
        until("the write is acknowledged", lambda: keeper.put(f"round/{number}"))
        for member in keeper.others:
            member.end(signal.SIGKILL)
            sh(f"rm -r {member.directory}; mv {member.volume}/old {member.directory}")
        until("no leader is left", lambda: not keeper.leads())
        for member in keeper.others:
            member.start()
        assert until("the cluster is back", lambda: [keeper.others[0].count("round/")], 60) == [number + 1]
        lab.require_writes()


@story(3)
def restarts_and_a_lost_quorum(lab):
    lab.start()
    answers = set()

    def probe():
        while True:
            answers.update(attempt(lambda: member.page("/livez")) for member in lab.members)
            time.sleep(0.02)
    spawn(probe)
    for member in 2 * lab.members:
        member.end()
        member.start()
        lab.require_writes()
    for member in lab.members:
        member.end()
    alone = lab.members[0]
    alone.start()
    until("it is alive", lambda: alone.passes("/livez"))
    until("it is not ready", lambda: not alone.passes("/readyz"))
    assert answers == {None, (200, "ok\n")}, answers


@story(1)
def a_start_waits_for_its_disk(lab):
    member, = lab.members
    member.mount_disk()
    lab.start()
    member.end()
    with lab.frozen(member):
        member.start()
        until("it is alive", lambda: member.passes("/livez") and member.passes("/health?serializable=true"))
        assert member.fails("/readyz", "starts") and member.fails("/health", "starts")
    lab.require_writes()


@story(1)
def a_thread_hangs(lab):
    unit = Systemd(lab.members[0])
    member, = lab.start()
    throughout("the watchdog is fed", unit.is_fed, 12)
    member.hold_thread("tenet commit")
    until("it is not alive", lambda: member.fails("/livez", "'tenet commit' hangs"), 90)
    assert not member.passes("/readyz")
    until("the watchdog is not fed", lambda: not unit.is_fed())


@story(3)
def memory_runs_out(lab):
    """A member refuses what does not fit, so the keys come through a leader with more memory."""
    leader, member, _ = lab.start("--unsafe-no-fsync", "--snapshot-count=2")

    def overfill(errors=None):
        member.end()
        member.variables = {"DOTNET_GCHeapHardLimit": f"{24 << 20:x}"}
        member.start(errors)
        until("it serves", member.put)
        for _ in range(100):
            leader.call("kv/txn", {"success": [{"request_put": {"key": b64("long/" + os.urandom(2000).hex())}} for _ in range(100)]}, 30)
        return member.process.wait(60)

    for _ in range(3):
        assert overfill() == 1
        assert member.log.read_text().splitlines()[-1].startswith("fatal error: out of memory. Raise --memory-limit")
        member.variables = {}
        member.start()
        until("it serves with more memory", member.put)
        member.call("kv/deleterange", {"key": b64("long/"), "range_end": b64("long0")}, 30)
        member.call("kv/compaction", {"revision": member.put()["header"]["revision"], "physical": True}, 30)

    # Nobody reads its standard error, so not even that line can be written.
    _, full = os.pipe2(os.O_NONBLOCK)
    os.write(full, bytes(1 << 20))
    os.set_blocking(full, True)
    member.flags.append("--log-outputs=stdout")
    assert overfill(errors=full) == 14
    member.variables = {}
    member.start()
    assert until("it has its keys", lambda: member.count("long/")) == 10000


def main(name):
    size, run = STORIES[name]
    lab = Lab(size)
    try:
        run(lab)
    except BaseException:
        for member in lab.members:
            print(f"{member}:", *(line[:300] for line in member.log.read_text().splitlines()[-15:]), sep="\n  ")
        raise


if sys.argv[1:]:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("out of time"))
    main(sys.argv[1])
else:
    print(*STORIES, sep="\n")

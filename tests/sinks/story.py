"""Breaks the sinks of the leader and of a follower, all at once, and shows that the cluster does not care. It runs in namespaces of its own (run.sh)."""
import os
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from host import Failed, attempt, b64, spawn, until
from lab import Lab
from others import Pipe, Systemd
from table import ROWS

SNAPSHOT_ENTRIES = 20
RENEWALS_AT_ONCE = 8


def watch(member):
    """Returns the set of the keys that its watcher has seen."""
    request = {"create_request": {"key": b64("key/"), "range_end": b64("key0")}}
    answers, seen = member.stream("watch", request, 280, {"Grpc-Metadata-hasleader": "true"}), set()
    assert next(answers)["result"]["created"]
    spawn(attempt, lambda: [seen.add(event["kv"]["key"]) for answer in answers for event in answer.get("result", {}).get("events", [])])
    return seen


def require_work(troubled, watched, name):
    """Writes, watches, snapshots, a compaction and the end of a lease. No call may fail."""
    snapshots = [member.log.read_text().count("saved snapshot") for member in troubled]
    lease = troubled[1].call("lease/grant", {"TTL": 1}, 15)["ID"]
    troubled[1].call("kv/put", {"key": b64("lock"), "lease": lease}, 15)
    for number in range(2 * SNAPSHOT_ENTRIES):
        revision = troubled[number % 2].call("kv/put", {"key": b64(f"key/{name}/{number}")}, 15)["header"]["revision"]
    troubled[0].call("kv/compaction", {"revision": revision}, 15)
    for member, seen, before in zip(troubled, watched, snapshots):
        until(f"the watcher at {member} has all", lambda: all(b64(f"key/{name}/{number}") in seen for number in range(2 * SNAPSHOT_ENTRIES)))
        until(f"{member} saves a snapshot, and says so in its other log", lambda: member.log.read_text().count("saved snapshot") > before)
    until("the lease has ended", lambda: troubled[1].count("lock") == 0, 20)


def require_findings(troubled, healthy, expected):
    """Meanwhile clients of the follower renew a lease. To forward several renewals at once, it needs new connections."""
    lease = troubled[1].call("lease/grant", {"TTL": 60}, 15)["ID"]

    def renew(_):
        return attempt(lambda: troubled[1].call("lease/keepalive", {"ID": lease}, 15)["result"].get("TTL"))

    def are_shown():
        time.sleep(2)
        with ThreadPoolExecutor(RENEWALS_AT_ONCE) as clients:
            assert set(clients.map(renew, range(RENEWALS_AT_ONCE))) == {"60"}, "the lease is not renewed"
        for member in troubled:
            member.put(value="v" * 1000)
        findings = healthy.status()
        expected[:] = [(member, code, text) for member, code, text in expected if not any(
            finding["code"] == code and text in finding["text"] and member.name in finding["members"] for finding in findings)]
        return not expected
    try:
        until("status names each trouble", are_shown, 120)
    except AssertionError:
        print("missing:", expected, "of", *healthy.status(), sep="\n  ")
        raise


def run(lab, trouble, sink=None):
    chosen = [row for (its_sink, its_trouble), row in ROWS.items() if its_trouble == trouble and sink in (None, its_sink) and its_sink != "audit"]
    assert chosen, "no such row"
    for member in lab.members:
        member.router, member.errors = member.ip[:-1] + "1", None
        member.flags += ["--heartbeat-interval=200", "--election-timeout=3000", f"--snapshot-count={SNAPSHOT_ENTRIES}"]
    rows = {member: [row(member) for row in chosen] for member in lab.members}
    for member in lab.members:
        for row in rows[member]:
            next(row)
    for member in lab.members:
        member.start(member.errors)
    for member in lab.members:
        until(f"{member} takes a write", member.put, 90)
    leader = lab.leader()
    follower, healthy = leader.others
    troubled = [leader, follower]
    watched = [watch(member) for member in troubled]
    term = leader.put()["header"]["raft_term"]

    expected = [(member, *finding) for member in troubled for row in rows[member] if (finding := next(row))]
    require_work(troubled, watched, "first")
    require_findings(troubled, healthy, expected)
    require_work(troubled, watched, "later")
    assert leader.put()["header"]["raft_term"] == term and all(member.passes("/readyz") and member.passes("/livez") for member in troubled)
    assert not [finding for finding in healthy.status() if finding["code"].startswith("sink-") and finding["level"] != "info" and healthy.name in finding["members"]]
    for member in (follower, leader):
        assert member.end() == -signal.SIGTERM
        assert "closed etcd server" in member.log.read_text()


def audit(lab):
    """The audit log is the one sink whose trouble stops writes. Each member has one of its troubles, and does all else."""
    rows = {member: ROWS["audit", trouble](member) for member, trouble in zip(lab.members, ("hangs", "fails", "fills"))}
    for member, row in rows.items():
        next(row)
        member.flags += ["--heartbeat-interval=200", "--election-timeout=3000"]
        member.start()
    for member in lab.members:
        until(f"{member} takes a write", member.put, 90)
    first = lab.members[0]
    lease, ending = (first.call("lease/grant", {"TTL": ttl}, 15)["ID"] for ttl in (280, 5))
    first.put("lock", lease=ending)

    def refuses(member, key):
        try:
            member.call("kv/put", {"key": b64(key)}, 15)
        except Failed as refusal:
            return "cannot write its audit log" in str(refusal)
        return False

    for member, row in rows.items():
        code, _ = next(row)
        until(f"{member} refuses writes", lambda member=member: refuses(member, "k" * 4000))
        assert refuses(member, "refused") and member.count("refused") == 0
        until("status names it", lambda member=member, code=code: any(finding["code"] == code and member.name in finding["members"] for finding in first.status()))
        assert member.call("lease/keepalive", {"ID": lease}, 15)["result"]["TTL"] == "280" and member.passes("/readyz") and member.passes("/livez")
    until("the other lease has ended", lambda: first.count("lock") == 0, 20)
    for member in lab.members:
        assert member.end() == -signal.SIGTERM
        assert "closed etcd server" in member.log.read_text()


def proxies(lab):
    """Each feeds systemd's watchdog and stops, although nobody reads its log."""
    member = lab.start()[0]
    for port, command in enumerate(("gateway", "grpc-proxy"), 23790):
        systemd, log = Systemd(f"{member.volume}/{command}"), Pipe(f"{member.volume}/{command}.log")
        log.hang()
        proxy = subprocess.Popen(
            [member.program, command, "start", f"--endpoints={member.ip}:2379", f"--listen-addr=127.0.0.1:{port}"],
            stderr=log.writer, env=os.environ | {"NOTIFY_SOCKET": systemd.path, "WATCHDOG_USEC": "800000"})
        until(f"{command} is ready, and goes on feeding", lambda: systemd.heard[:1] == [b"READY=1"] and systemd.heard.count(b"WATCHDOG=1") > 3)
        proxy.terminate()
        assert proxy.wait(30) == -signal.SIGTERM


def main(name):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("out of time"))
    os.environ["NO_PROXY"] = os.environ["no_proxy"] = "*"
    lab = Lab(1 if name == "proxies" else 3)
    try:
        if name == "proxies":
            proxies(lab)
        elif name == "audit":
            audit(lab)
        else:
            run(lab, *name.split(":"))
    except BaseException:
        for member in lab.members:
            print(f"{member}:", *[line[:300] for line in member.log.read_text().splitlines() if '"debug"' not in line][-12:], sep="\n  ")
        raise


main(sys.argv[1])

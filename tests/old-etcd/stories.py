"""Tenet beside real etcd 3.4, on each way of starting. Without an argument it lists the stories."""
import base64
import hashlib
import json
import os
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

ETCDS = Path(os.environ.get("TENET_ETCD_DIR") or Path.home() / ".cache/tenet-etcd")
OLD, NEW = ETCDS / "bookworm/etcd", ETCDS / "sid/etcd"
PROGRAMS = Path(os.environ.get("TENET_PROGRAMS", ".")).resolve()
TENET = PROGRAMS / "tenet/tenet"
ADVICE = "Upgrade every member to etcd 3.5 first"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
running = {}


def peer_url(n):
    return f"http://127.0.0.1:{2380 + 10 * n}"


def client_url(n):
    return f"http://127.0.0.1:{2379 + 10 * n}"


def cluster_flags(n, size):
    return ["--name", f"n{n}", "--data-dir", f"n{n}", "--initial-advertise-peer-urls", peer_url(n),
            "--initial-cluster", ",".join(f"n{i}={peer_url(i)}" for i in range(1, size + 1))]


def start(n, program, *flags, size=3):
    urls = ["--listen-peer-urls", peer_url(n), "--listen-client-urls", client_url(n), "--advertise-client-urls", client_url(n)]
    with open(f"n{n}.log", "w") as log:
        running[n] = subprocess.Popen([program, *cluster_flags(n, size), *urls, *flags], stdout=log, stderr=log)


def stop(*members):
    for n in members:
        running[n].terminate()
        running[n].wait()


def until(what, test):
    deadline = time.monotonic() + 90
    while not test():
        assert time.monotonic() < deadline, f"it does not come about: {what}"
        time.sleep(0.2)


def call(n, path, body):
    try:
        return json.load(HTTP.open(f"{client_url(n)}/v3/{path}", json.dumps(body).encode(), timeout=5))
    except OSError:
        return None


def key(text):
    return base64.b64encode(text.encode()).decode()


def serves(*members):
    for n in members:
        until(f"n{n} takes a write", lambda: call(n, "kv/put", {"key": key(f"from n{n}")}))


def has_first_key(n):
    serves(n)
    assert call(n, "kv/range", {"key": key("from n1")})["count"] == "1"


def log_of(n):
    return Path(f"n{n}.log").read_text(errors="replace")


def says(n, words):
    until(f"n{n} says '{words}'", lambda: words in log_of(n))


def refuses(n, words=ADVICE):
    until(f"n{n} exits", lambda: running[n].poll() is not None)
    assert running[n].returncode != 0 and words in log_of(n)


def files_of(n):
    return {path: hashlib.sha256(path.read_bytes()).hexdigest() for path in Path(f"n{n}").rglob("*") if path.is_file()}


def old_cluster(size=3):
    for n in range(1, size + 1):
        start(n, OLD, "--snapshot-count=5", size=size)
    serves(*range(1, size + 1))
    for n in range(1, size + 1):
        until("the cluster version is 3.4", lambda: json.load(HTTP.open(client_url(n) + "/version"))["etcdcluster"] == "3.4.0")


def one_member_is_replaced():
    old_cluster()
    check = subprocess.run([TENET, "check-settings", f"/proc/{running[3].pid}"], capture_output=True, text=True)
    assert check.returncode == 7 and ADVICE in check.stdout, check.stdout
    stop(3)
    before = files_of(3)
    start(3, TENET)
    refuses(3)
    assert files_of(3) == before
    start(3, OLD)
    serves(1, 2, 3)


def it_joins():
    old_cluster()
    until("n4 is added", lambda: call(1, "cluster/member/add", {"peerURLs": [peer_url(4)]}))
    start(4, TENET, "--initial-cluster-state=existing", size=4)
    refuses(4)
    assert not files_of(4)
    start(4, OLD, "--initial-cluster-state=existing", size=4)
    serves(1, 2, 3, 4)


def it_founds_last():
    start(1, OLD)
    start(2, OLD)
    serves(1)
    start(3, TENET)
    refuses(3)
    assert not files_of(3)
    start(3, OLD)
    serves(1, 2, 3)


def it_founds_first():
    start(3, TENET)
    says(3, "added remote peer")
    start(1, OLD)
    start(2, OLD)
    refuses(3)
    start(3, OLD)
    serves(1, 2, 3)


def it_starts_first_in_a_stopped_cluster():
    old_cluster()
    stop(1, 2, 3)
    before = files_of(3)
    start(3, TENET)
    says(3, "waits for its peers")
    start(1, OLD)
    start(2, OLD)
    refuses(3)
    assert files_of(3) == before
    start(3, OLD)
    serves(1, 2, 3)


def a_stopped_cluster_moves_and_one_member_comes_back_old():
    old_cluster()
    stop(1, 2, 3)
    start(1, TENET)
    start(2, TENET)
    has_first_key(2)
    start(3, OLD)
    says(1, "remote peer is too old")
    says(2, "remote peer is too old")
    serves(1, 2)
    assert running[3].poll() is None
    stop(3)
    start(3, NEW)
    has_first_key(3)
    check = subprocess.run([TENET, "check-settings", f"/proc/{running[3].pid}"], capture_output=True, text=True)
    assert check.returncode == 0, check.stdout


def a_single_member_moves():
    old_cluster(size=1)
    stop(1)
    start(1, TENET, size=1)
    has_first_key(1)


def a_snapshot_moves_while_its_cluster_runs():
    old_cluster()
    subprocess.run([OLD.with_name("etcdctl"), "--endpoints", client_url(1), "snapshot", "save", "old.db"], check=True, capture_output=True)
    for n, tool in ((4, OLD.with_name("etcdctl")), (5, PROGRAMS / "tenetutl/tenetutl")):
        alone = [*cluster_flags(n, 0), f"--initial-cluster=n{n}={peer_url(n)}"]
        subprocess.run([tool, "snapshot", "restore", "old.db", *alone], check=True, capture_output=True)
        start(n, TENET, alone[-1], size=n)
        has_first_key(n)
    serves(1, 2, 3)


def v2_keys_are_dropped_only_on_request():
    start(1, NEW, "--enable-v2", size=1)
    serves(1)
    HTTP.open(urllib.request.Request(client_url(1) + "/v2/keys/_hidden", b"value=1", method="PUT"))
    stop(1)
    start(1, NEW, "--snapshot-count=1", size=1)
    serves(1, 1, 1)
    stop(1)
    before = files_of(1)
    start(1, TENET, size=1)
    refuses(1, "keys of etcd's API version 2")
    assert files_of(1) == before
    start(1, TENET, "--v2-deprecation=write-only-drop-data", size=1)
    has_first_key(1)
    stop(1)
    start(1, TENET, size=1)
    has_first_key(1)


def a_joining_member_drops_v2_keys_only_on_request():
    start(1, NEW, "--enable-v2", size=1)
    serves(1)
    HTTP.open(urllib.request.Request(client_url(1) + "/v2/keys/_hidden", b"value=1", method="PUT"))
    stop(1)
    start(1, NEW, "--snapshot-count=1000", "--unsafe-no-fsync", size=1)
    # The leader keeps 5,000 entries. Beyond them, it must send a snapshot.
    serves(*[1] * 6200)
    # The cluster has no quorum without this voter, and must get it back.
    until("n2 is added", lambda: call(1, "cluster/member/add", {"peerURLs": [peer_url(2)]}))
    for _ in range(2):
        start(2, TENET, "--initial-cluster-state=existing", size=2)
        refuses(2, "keys of etcd's API version 2")
    start(2, TENET, "--initial-cluster-state=existing", "--v2-deprecation=write-only-drop-data", size=2)
    has_first_key(2)
    stop(2)
    start(2, TENET, size=2)
    serves(1, 2)


STORIES = [one_member_is_replaced, it_joins, it_founds_last, it_founds_first, it_starts_first_in_a_stopped_cluster,
           a_stopped_cluster_moves_and_one_member_comes_back_old, a_single_member_moves, a_snapshot_moves_while_its_cluster_runs,
           v2_keys_are_dropped_only_on_request, a_joining_member_drops_v2_keys_only_on_request]


def tell(name):
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        try:
            next(story for story in STORIES if story.__name__ == name)()
        except Exception:
            for n in running:
                print(f"n{n}:", *log_of(n).splitlines()[-8:], sep="\n")
            raise
        finally:
            for process in running.values():
                process.kill()
                process.wait()


if __name__ == "__main__":
    tell(sys.argv[1]) if sys.argv[1:] else print(*(story.__name__ for story in STORIES), sep="\n")

"""Tenet for ARM shares a cluster, and then a data directory, with Tenet for x86-64 and with etcd."""
import os
import pathlib
import random
import signal
import subprocess
import tempfile
from typing import Iterable

from gateway import MIB, Gateway, Record, b64, missing, until
from programs import ETCD, QEMU_ARM, program

ROOT = pathlib.Path(tempfile.mkdtemp())
SHORT_LOG = ["--snapshot-count=20", "--snapshot-catchup-entries=5"]
COMMANDS = {"arm": [*QEMU_ARM, program("arm64"), *SHORT_LOG], "x86": [program("amd64"), *SHORT_LOG], "etcd": [ETCD]}


class Member(Gateway):
    def __init__(self, name: str, port: int) -> None:
        super().__init__(port)
        self.name, self.url, self.peer_url = name, f"http://127.0.0.1:{port}", f"http://127.0.0.1:{port + 1}"

    def start(self, kind: str, cluster: Iterable["Member"]) -> None:
        # Emulation is slow, and an election in between would let the wrong member send a snapshot.
        flags = [f"--name={self.name}", f"--data-dir={ROOT / self.name}", "--election-timeout=3000",
                 f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}",
                 f"--listen-peer-urls={self.peer_url}", f"--initial-advertise-peer-urls={self.peer_url}",
                 "--initial-cluster=" + ",".join(f"{member.name}={member.peer_url}" for member in cluster)]
        with (ROOT / f"{self.name}.log").open("ab") as log:
            self._process = subprocess.Popen([*COMMANDS[kind], *flags], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def end(self, how: signal.Signals) -> None:
        assert self._process.poll() is None, f"{self.name} has ended by itself"
        self._process.send_signal(how)
        self._process.wait(60)

    def require(self, expected: dict[str, Record]) -> None:
        until(f"{self.name} serves", self.revision)
        found = self.records("k/")
        assert found == expected, f"{self.name} lacks {missing(expected, found)}, and has {len(found)} keys for {len(expected)}"

    def hash(self) -> tuple[int, int]:
        """With the revision of the last compaction, on which it depends."""
        answer = self.call("maintenance/hashkv", revision=self.revision())
        return answer["hash"], answer["compact_revision"]

    def take_lead(self, cluster: list["Member"]) -> None:
        own_id = self.call("maintenance/status")["header"]["member_id"]
        leader = until("there is a leader", lambda: next((member for member in cluster if member.metric("etcd_server_is_leader")), None))
        leader.call("maintenance/transfer-leadership", targetID=own_id)
        for member in cluster:
            until(f"{member.name} follows {self.name}", lambda: member.call("maintenance/status").get("leader") == own_id)


def write(member: Member, expected: dict[str, Record]) -> None:
    """Puts of many sizes, some on a lease, and deletions. They are more than a short log keeps."""
    lease = member.call("lease/grant", TTL=3600)["ID"]
    for _ in range(40):
        key = f"k/{random.randrange(100)}"
        expected[key] = member.put(key, os.urandom(random.randrange(1 << random.randrange(17))), lease=random.choice([0, lease]))
    for key in random.sample(sorted(expected), 5):
        member.call("kv/txn", success=[{"request_delete_range": {"key": b64(key.encode())}}])
        del expected[key]


def share_a_cluster() -> int:
    cluster = arm, x86, etcd = [Member(kind, 2379 + 10 * number) for number, kind in enumerate(COMMANDS)]
    expected: dict[str, Record] = {}
    hashes = set()

    def require_agreement() -> None:
        for member in cluster:
            member.require(expected)
        found = {member.name: member.hash() for member in cluster}
        assert len(set(found.values())) == 1, f"the hashes differ: {found}"
        assert found["arm"] not in hashes, "the hash has not changed with the data"
        hashes.add(found["arm"])

    for member in cluster:
        member.start(member.name, cluster)
    require_agreement()
    for leader in cluster:
        leader.take_lead(cluster)
        for member in cluster:
            write(member, expected)
        require_agreement()

    # The lead changes in between, because a leader keeps its log for a while after it has sent a snapshot.
    for sender, receiver in (arm, x86), (x86, arm), (arm, etcd):
        sender.take_lead(cluster)
        receiver.end(signal.SIGKILL)
        write(sender, expected)
        receiver.start(receiver.name, cluster)
        require_agreement()
        until(f"{receiver.name} has a snapshot from {sender.name}", lambda: receiver.metric("etcd_network_snapshot_receive_success"), 30)

    arm.compact_and_defragment()
    write(arm, expected)
    require_agreement()
    for member in cluster:
        member.end(signal.SIGKILL)
    return len(hashes)


def share_a_directory() -> int:
    member = Member("moved", 2479)
    expected: dict[str, Record] = {}
    member.start("x86", [member])
    member.require(expected)
    # A database of 32 MiB has a checkpoint, which the next program then reads.
    for _ in range(40):
        member.put("large", os.urandom(MIB))
    until("there is a checkpoint", (ROOT / "moved/member/checkpoint").exists)

    # After SIGKILL the next program replays the log. After SIGTERM all is in the database.
    moves = [(how, kind) for other in ("x86", "etcd") for how in (signal.SIGTERM, signal.SIGKILL) for kind in ("arm", other)]
    for how, kind in moves:
        write(member, expected)
        before = member.hash()
        member.end(how)
        member.start(kind, [member])
        member.require(expected)
        assert member.hash() == before, f"{kind} has another hash after {how.name}"
    return len(moves)


try:
    print(f"three members had equal hashes {share_a_cluster()} times, and a directory kept its hash in {share_a_directory()} moves")
except BaseException:
    for file in sorted(ROOT.glob("*.log")):
        print(f"--- {file.name}", *file.read_text().splitlines()[-10:], sep="\n")
    raise

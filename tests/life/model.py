"""What production should be after the operations so far, and the check that it is."""
import concurrent.futures
import contextlib
import dataclasses
import itertools
import json
import signal
import time

from clients import Application, Connection, Files
from host import Failed
from hosts import CLIENT_PORT, DISK, PEER_PORT, SHARE, WAIT_SECONDS, eventually

AUDIT_LOG = "audit.log"


@dataclasses.dataclass
class Fork:
    """Machines that have production's CA, and are off or cut off. The addresses are production's when they parted."""
    kind: str
    machines: list
    stops: bool
    addresses: set
    parted_at: float


class Cluster:
    def __init__(self, network):
        self.network, self.application = network, Application(self)
        self.voters, self.standby = [], None
        self.valid, self.withdrawn = [], []
        self.forks, self.former = [], []
        self.archive, self.has_audit_log, self.has_forked_archive = None, False, False
        self.ids, self.keys = [], None
        self.refusals, self.turns = set(), itertools.count()

    @property
    def members(self):
        return self.voters + [self.standby] * bool(self.standby)

    @property
    def users(self):
        return sorted({files.owner for files in self.valid})

    def files_of(self, user):
        return [files for files in self.valid if files.owner == user]

    def drop(self, machine):
        with self.application.paused:
            self.voters = [voter for voter in self.voters if voter is not machine]
        if self.standby is machine:
            self.standby = None

    def withdraw(self, all_files, reason):
        for files in all_files:
            files.label += f" ({reason})"
            files.trust_anybody()
        self.withdrawn += all_files
        self.valid = [files for files in self.valid if files not in all_files]

    def new_archive(self):
        self.archive = self.network.file_server / f"archive-{len(self.ids)}"
        self.archive.mkdir()
        self.has_forked_archive = False
        return self.backup_url

    @property
    def backup_url(self):
        return f"--backup-url=file://{SHARE}/{self.archive.name}"

    def kept_keys(self, machine):
        """Brings the keys that were put away on the first day."""
        (machine.disk / "kept.keys").write_text(self.keys)
        (machine.disk / "kept.keys").chmod(0o600)
        return f"--backup-key-file={DISK}/kept.keys"

    def listed(self, machine=None):
        return eventually("the members are listed", lambda: json.loads((machine or self.voters[0]).ctl("member", "list", "-w", "json")))

    def begin(self, machine):
        """This machine alone is production from now on."""
        self.ids.append(f"{self.listed(machine)['header']['cluster_id']:x}")
        self.voters, self.standby = [machine], None

    def archived_point(self):
        """Waits until the archive has all that has happened. Returns the time and the point of that state."""
        machine = self.voters[0]
        key = eventually("a write succeeds", lambda: self.application.write(machine))
        command = ["tenetutl", "backup", "get", key, self.backup_url, self.kept_keys(machine), f"--cluster={self.ids[-1]}", "-w", "json"]

        def point():
            answer = json.loads(machine.succeed(*command).splitlines()[-1])
            return answer.get("kvs") and answer["state"]["point"]
        return self.application.acknowledged[key], eventually("the archive has the last write", point)

    @contextlib.contextmanager
    def ending(self, all_files, reason, members=None):
        """The files work before the block. A second after it they do not, also on connections that were open."""
        with contextlib.ExitStack() as stack:
            connections = [stack.enter_context(Connection(files, member)) for files in all_files for member in members or self.members]
            for connection in connections:
                eventually("the files work before they are withdrawn", connection.probe)
            yield
            self.withdraw(all_files, reason)
            time.sleep(1)
            for connection in connections:
                assert connection.is_refused(), f"{connection.files} still works on an open connection to {connection.machine}"
                assert connection.files.are_refused(connection.machine), f"{connection.files} still works at {connection.machine}"

    def require_running(self):
        for member in self.members:
            member.require_running()
        assert not self.application.faults, self.application.faults

    def expect(self, what, test, *arguments, seconds=WAIT_SECONDS):
        return eventually(what, lambda: self.require_running() or test(*arguments), seconds)

    def check(self):
        for voter in self.voters:
            self.expect(f"{voter} takes a write", self.application.write, voter)
        # Handshakes cost most. So each process is shown each withdrawn file once, and the members take turns to see them all again.
        members, turn = self.members, next(self.turns)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda index: self._check_member(members[index], members[index - 1], index == turn % len(members)), range(len(members))))
        self._check_keys()
        if self.archive:
            self._check_archive()
        for machine in self.former:
            assert not machine.runs, f"{machine} runs, and is no member"
        self.require_running()

    def _lists_members(self, machine):
        answer = self.listed(machine)
        assert f"{answer['header']['cluster_id']:x}" == self.ids[-1], f"{machine} is in another cluster"
        found = {(member.get("name"), *member["peerURLs"], *member.get("clientURLs", []), member.get("isLearner", False)) for member in answer["members"]}
        wanted = {(member.name, f"https://{member.address(PEER_PORT)}", f"https://{member.address(CLIENT_PORT)}", member is self.standby) for member in self.members}
        if found != wanted:
            raise Failed(f"it has {found - wanted} instead of {wanted - found}")
        return True

    def _check_member(self, member, other, is_thorough):
        self.expect(f"{member} has the data", self.application.require_data, member, time.time(), member is self.standby)
        self.expect(f"tenetctl on {member} lists the machines as they are", self._lists_members, member)
        for files in self.valid:
            files.open(member)
        self.expect(f"the files of {other} work at {member}", lambda: all(files.open(member) for files in Files.all_of(other)))
        for files in self.withdrawn:
            if is_thorough or (files, member.process) not in self.refusals:
                assert files.are_refused(member), f"{files} works at {member}"
                self.refusals.add((files, member.process))

    def _check_keys(self):
        # Certificates are public, so a withdrawn key would work with the new one.
        old_keys = {files.key: files for files in self.withdrawn}
        for files in self.valid + Files.all_of(*self.members):
            assert files.key not in old_keys, f"{files} has the key of {old_keys[files.key]}"

    def _check_archive(self):
        machine = self.voters[0]
        self.expect("the archive is well", machine.ctl, "backup", "status")
        strangers = {path.parent.name for path in self.archive.glob("*/*")} - set(self.ids)
        assert not strangers, f"other clusters have written into the archive: {strangers}"
        code, output = machine.run("tenetutl", "backup", "get", "/", self.backup_url, f"--cluster={self.ids[-1]}")
        assert code != 0 and "encrypted" in output, f"the archive is not encrypted: {output}"

    def audited(self):
        return [json.loads(line) for member in self.members for line in (member.disk / AUDIT_LOG).read_text().splitlines() if "join" in line.lower()]

    def crash(self, *machines):
        with self.application.paused:
            for machine in machines:
                machine.end(signal.SIGKILL)

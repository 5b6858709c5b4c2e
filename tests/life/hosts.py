"""Machines made of namespaces, on switches. All see their own disk at one path, so a copy of a disk boots on another machine."""
import contextlib
import datetime
import hashlib
import itertools
import os
import pathlib
import shutil
import signal
import subprocess

from host import PROGRAMS, ROOT, Failed, Host, sh, until

DISK, SHARE = f"{ROOT}/disk", f"{ROOT}/share"
CLIENT_PORT, PEER_PORT = 2379, 2380
WAIT_SECONDS = 120
# The default timeouts are too short for a busy host.
VARIABLES = {"TENET_DIR": f"{DISK}/tenet", "HOME": DISK, "ETCDCTL_DIAL_TIMEOUT": "20s", "ETCDCTL_COMMAND_TIMEOUT": "30s"}


def stamp():
    """The time as members log it."""
    return f"{datetime.datetime.now(datetime.timezone.utc):%H:%M:%S.%f}"[:-3]


def say(text):
    print(stamp(), text)


def tree(directory):
    """All names below a directory, with the modes and contents."""
    return {path: (path.lstat().st_mode, path.is_file() and hashlib.sha256(path.read_bytes()).digest()) for path in directory.rglob("*")}


def eventually(what, test, seconds=WAIT_SECONDS):
    """Returns the first true result. The pauses grow, because many tests start a program."""
    return until(what, test, seconds, pause_max=1)


class Network:
    def __init__(self, logs, ipv6):
        self.logs, self.ipv6, self.programs = logs, ipv6, PROGRAMS
        self.names, self.numbers, self.switches = itertools.count(1), itertools.count(1), itertools.count()
        self.file_server = pathlib.Path(ROOT, "file-server")
        sh(f"mkdir {DISK} {SHARE} {self.file_server}")
        self.main = self.switch()

    def switch(self):
        name = f"switch{next(self.switches)}"
        sh(f"ip link add name {name} up type bridge mcast_snooping 0")
        return name

    def cut_off(self, *machines, has_share=False):
        """These machines reach only each other."""
        island = self.switch()
        for machine in machines:
            machine.plug(island, has_share)


class Machine(Host):
    def __init__(self, network, number=None):
        super().__init__(f"n{next(network.names)}", namespaces=("--net", "--mount", "--uts"))
        self.network, self.programs = network, network.programs
        self.disk, self.log = pathlib.Path(ROOT, self.name), network.logs / f"{self.name}.log"
        self.pki, self.started_at, self.has_share = self.disk / "tenet/pki", 0, False
        self.is_set_as_standby, self.token = False, None
        self.disk.mkdir()
        self.sh(f"hostname {self}; mount --bind {self.disk} {DISK}")
        self.renumber(number)
        self.plug()

    def renumber(self, number=None):
        """The MAC address follows, so no neighbour has a stale one."""
        self.number = number or next(self.network.numbers)
        self.ip, mask = (f"fd77::{self.number}", "64 nodad") if self.network.ipv6 else (f"10.77.0.{self.number}", "24")
        self.sh(f"ip addr flush dev eth0 scope global; ip link set eth0 address 02:00:00:00:00:{self.number:02x}; ip addr add dev eth0 {self.ip}/{mask}")

    def address(self, port):
        return f"[{self.ip}]:{port}" if self.network.ipv6 else f"{self.ip}:{port}"

    def plug(self, switch=None, has_share=True):
        sh(f"ip link set {self} master {switch or self.network.main} up")
        if has_share != self.has_share:
            self.sh(f"mount --bind {self.network.file_server} {SHARE}" if has_share else f"umount --lazy {SHARE}")
        self.has_share = has_share

    def scrap(self):
        self.end(signal.SIGKILL)
        sh(f"ip link delete {self}")
        shutil.rmtree(self.disk)

    def copy_disk_of(self, other):
        with other.paused() if other.runs else contextlib.nullcontext():
            sh(f"cp -a {other.disk}/. {self.disk}")

    def _spawn(self, program, arguments, output):
        path = shutil.which(program, path=f"{self.programs}/{program}:{self.programs}")
        assert path, f"there is no {program} in {self.programs}"
        variables = {name: value for name, value in os.environ.items() if name.startswith(("PATH", "DOTNET_"))}
        self._record(f"{self}$ {program} {' '.join(map(str, arguments))}")
        return subprocess.Popen([*self.enter, path, *arguments], stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT, text=True,
                                env=variables | VARIABLES)

    def _record(self, text):
        with (self.network.logs / "commands.log").open("a") as log:
            print(stamp(), text.rstrip(), file=log)

    def run(self, program, *arguments, seconds=WAIT_SECONDS):
        """Returns the exit code and the output. The command gets kill -9 after its time."""
        process = self._spawn(program, arguments, subprocess.PIPE)
        with contextlib.suppress(subprocess.TimeoutExpired):
            process.communicate(timeout=seconds)
        process.kill()
        output = process.communicate()[0]
        self._record(f"exit {process.returncode}: {output}")
        return process.returncode, output

    def succeed(self, program, *arguments):
        code, output = self.run(program, *arguments)
        if code != 0:
            raise Failed(f"{self}$ {program} {' '.join(map(str, arguments))}\nexit {code}: {output}")
        return output or "\n"

    def ctl(self, *arguments):
        return self.succeed("tenetctl", *arguments)

    def start(self, *arguments):
        """Without arguments, it starts as the service would. There is no systemd, so init, join and take-over go on as the member."""
        assert not self.runs, f"{self} runs already"
        with self.log.open("a") as log:
            print(stamp(), f"at {self.ip}$ tenet", *arguments, file=log, flush=True)
            self.started_at = log.tell()
            self.process = self._spawn("tenet", arguments or ["--config-file", f"{DISK}/tenet/tenet.yaml"], log)

    def end(self, how=signal.SIGTERM):
        if self.runs:
            self._record(f"{self} gets {how.name}")
            super().end(how, WAIT_SECONDS)

    @property
    def output(self):
        """What it has printed since its last start."""
        with self.log.open(errors="replace") as log:
            log.seek(self.started_at)
            return log.read()

    @property
    def last_words(self):
        return "\n".join(f"    {line[:500]}" for line in self.output.splitlines()[-4:])

    def require_running(self):
        assert self.runs, f"{self} has ended with {self.process.returncode}:\n{self.last_words}"

    def await_setup(self):
        eventually(f"{self} says that it serves", lambda: not self.runs or " serves at " in self.output)

    def await_exit(self, code, verdict=None, seconds=30):
        eventually(f"{self} ends", lambda: not self.runs, seconds)
        assert self.process.returncode == code, f"{self} has ended with {self.process.returncode} instead of {code}:\n{self.last_words}"
        assert not verdict or (self.pki / verdict).exists(), f"{self} has ended without the file '{verdict}':\n{self.last_words}"

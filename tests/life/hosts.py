"""Machines made of namespaces, on switches. All see their own disk at one path, so a copy of a disk boots on another machine."""
import contextlib
import ctypes
import datetime
import hashlib
import itertools
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import time

from lab import PROGRAMS, ROOT, Failed, now, sh

DISK, SHARE = f"{ROOT}/disk", f"{ROOT}/share"
CLIENT_PORT, PEER_PORT = 2379, 2380
WAIT_SECONDS = 120
# The default timeouts are too short for a busy host.
VARIABLES = {"TENET_DIR": f"{DISK}/tenet", "HOME": DISK, "ETCDCTL_DIAL_TIMEOUT": "20s", "ETCDCTL_COMMAND_TIMEOUT": "30s"}
LIBC = ctypes.CDLL(None)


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
    end, pause = now() + seconds, 0.05
    while True:
        try:
            if result := test():
                return result
            last = ""
        except Failed as problem:
            last = f"\n{problem}"
        assert now() < end, f"not within {seconds} s: {what}{last}"
        time.sleep(pause := min(1, pause * 1.3))


class Network:
    def __init__(self, logs, ipv6):
        assert os.getpid() == 1, "start this through run.sh"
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


class Machine:
    def __init__(self, network, number=None):
        self.network, self.name, self.programs = network, f"n{next(network.names)}", network.programs
        self.disk, self.log = pathlib.Path(ROOT, self.name), network.logs / f"{self.name}.log"
        self.pki, self.process, self.started_at, self.has_share = self.disk / "tenet/pki", None, 0, False
        self.is_set_as_standby, self.token = False, None
        self.disk.mkdir()
        self.holder = subprocess.Popen(["unshare", "--net", "--mount", "--uts", "sh", "-ec", f"""
            hostname {self}; mount --bind {self.disk} {DISK}
            ip link set lo up; ip link add name eth0 up type veth peer name {self} netns 1
            echo up; exec sleep infinity"""], stdout=subprocess.PIPE)
        assert self.holder.stdout.readline(), f"{self} does not boot"
        self.enter = ["nsenter", f"--target={self.holder.pid}", "--net", "--mount", "--uts"]
        self.renumber(number)
        self.plug()

    def __repr__(self):
        return self.name

    def sh(self, script):
        subprocess.run([*self.enter, "sh", "-ec", script], check=True)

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
        if other.runs:
            other.process.send_signal(signal.SIGSTOP)
            os.waitpid(other.process.pid, os.WUNTRACED)
        sh(f"cp -a {other.disk}/. {self.disk}")
        other.process.send_signal(signal.SIGCONT)

    def connect(self, port):
        """A client beside this machine, which reaches it on any switch. Only this thread changes its namespace."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.holder.pid}/ns/net") as other:
            assert LIBC.setns(other.fileno(), 0) == 0
            try:
                return socket.create_connection((self.ip, port), timeout=10)
            finally:
                assert LIBC.setns(own.fileno(), 0) == 0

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
            self.process.send_signal(how)
            self.process.wait(WAIT_SECONDS)

    @property
    def runs(self):
        return self.process is not None and self.process.poll() is None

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

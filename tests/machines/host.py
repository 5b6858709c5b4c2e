"""A machine made of namespaces, and how a story waits for it. The story is process 1 of namespaces of its own, which isolate.sh makes."""
import base64
import contextlib
import ctypes
import os
import signal
import socket
import subprocess
import threading
import time

PROGRAMS = os.environ["TENET_PROGRAMS"]
ROOT = os.environ["LAB_ROOT"]
LIBC = ctypes.CDLL(None)
now = time.monotonic


class Failed(Exception):
    """A call without a good answer."""


def b64(text):
    return base64.b64encode(text.encode()).decode()


def sh(script, enter=()):
    subprocess.run([*enter, "sh", "-ec", script], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)


def spawn(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()


def attempt(work):
    try:
        return work()
    except Failed:
        return None


def until(what, test, seconds=40, pause_max=0.1):
    """Returns the first true result of the test. The pauses grow up to their limit."""
    end, pause = now() + seconds, 0.05
    while True:
        try:
            if result := test():
                return result
            last = ""
        except Failed as problem:
            last = f"\n{problem}"
        assert now() < end, f"not within {seconds} s: {what}{last}"
        time.sleep(pause := min(pause_max, pause * 1.3))


def throughout(what, test, seconds):
    end = now() + seconds
    while now() < end:
        assert test(), f"not for {seconds} s: {what}"
        time.sleep(0.5)


class Host:
    """It runs one member at a time. The other end of its eth0 is a link in the story's namespace, with the host's name."""

    def __init__(self, name, namespaces=("--net",), link_options=""):
        assert os.getpid() == 1, "start this through run.sh"
        self.name, self.process = name, None
        self.holder = subprocess.Popen(["unshare", *namespaces, "sh", "-ec", f"""
            ip link set lo up; ip link add name eth0 up {link_options} type veth peer name {self} netns 1
            echo up; exec sleep infinity"""], stdout=subprocess.PIPE)
        assert self.holder.stdout.readline(), f"{self} does not boot"
        self.enter = ["nsenter", f"--target={self.holder.pid}", *namespaces]

    def __repr__(self):
        return self.name

    @property
    def runs(self):
        return self.process is not None and self.process.poll() is None

    def sh(self, script):
        sh(script, self.enter)

    def connect(self, port):
        """A client on this host, which reaches it on any switch. Only this thread changes its namespace."""
        with open("/proc/thread-self/ns/net") as own, open(f"/proc/{self.holder.pid}/ns/net") as other:
            assert LIBC.setns(other.fileno(), 0) == 0
            try:
                return socket.create_connection((self.ip, port), timeout=10)
            finally:
                assert LIBC.setns(own.fileno(), 0) == 0

    def end(self, how=signal.SIGTERM, seconds=30):
        """Returns the member's exit code."""
        self.process.send_signal(how)
        return self.process.wait(seconds)

    @contextlib.contextmanager
    def paused(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        yield
        self.process.send_signal(signal.SIGCONT)

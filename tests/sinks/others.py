"""The other ends of a member's sinks. Each works until it is told otherwise."""
import contextlib
import fcntl
import functools
import os
import select
import signal
import socket
import struct
import threading
import time

from host import ROOT, sh, spawn


def small_volume(path, size="16m"):
    sh(f"mkdir {path}; mount -t tmpfs -o size={size} none {path}")
    return path


def fill(volume):
    with contextlib.suppress(OSError), open(f"{volume}/filler", "wb", buffering=0) as filler:
        while True:
            filler.write(bytes(1 << 16))


def hold_up_writers(path):
    """Whoever opens the file for writing waits for a lease. Unlike a frozen disk, that lets a process end. The kernel ends it after 45 s, so it is taken anew."""
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    held = os.open(path, os.O_RDONLY)

    def hold():
        while True:
            with contextlib.suppress(BlockingIOError):
                fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_RDLCK)
            time.sleep(0.05)
    spawn(hold)


class Pipe:
    """A named pipe with a reader."""

    def __init__(self, path):
        os.mkfifo(path)
        self._path, self._reader, self._ends = path, os.open(path, os.O_RDONLY | os.O_NONBLOCK), threading.Event()
        self.writer = os.open(path, os.O_WRONLY)
        self._thread = threading.Thread(target=self._read, daemon=True)
        self._thread.start()

    def _read(self):
        while not self._ends.is_set():
            if select.select([self._reader], [], [], 0.1)[0]:
                os.read(self._reader, 1 << 16)

    def hang(self):
        self._ends.set()
        self._thread.join()
        filler = os.open(self._path, os.O_WRONLY | os.O_NONBLOCK)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(filler, bytes(4096))

    def close(self):
        self.hang()
        os.close(self._reader)


class Systemd:
    def __init__(self, path):
        self.path, self.heard, self._hangs = path, [], False
        self._socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._socket.bind(path)
        spawn(self._listen)

    def _listen(self):
        while not self._hangs:
            self.heard.append(self._socket.recv(64))

    def hang(self):
        self._hangs = True

    def fill(self):
        """Other services fill its queue."""
        self.hang()
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as other, contextlib.suppress(BlockingIOError):
            while True:
                other.sendto(b"STATUS=busy", socket.MSG_DONTWAIT, self.path)


class Collector:
    """As much of HTTP/2 as it takes to answer each export with a gRPC status."""
    DATA, HEADERS, SETTINGS, WINDOW_UPDATE, ENDS, ENDS_HEADERS = 0, 1, 4, 8, 1, 4

    def __init__(self, host):
        self.address, self.mood, self._server = f"{host}:4317", "well", socket.create_server((host, 4317))
        spawn(self._accept)

    def _accept(self):
        while True:
            spawn(self._serve, self._server.accept()[0])

    def _serve(self, connection):
        def send(kind, flags, stream, payload=b""):
            connection.sendall(len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload)

        with connection, connection.makefile("rb") as frames, contextlib.suppress(OSError):
            frames.read(24)
            send(self.SETTINGS, 0, 0, struct.pack(">HI", 4, 1 << 30))
            send(self.WINDOW_UPDATE, 0, 0, struct.pack(">I", 1 << 30))
            while len(head := frames.read(9)) == 9 and self.mood != "closes":
                frames.read(int.from_bytes(head[:3], "big"))
                kind, flags, stream = struct.unpack(">BBI", head[3:])
                if kind == self.SETTINGS and not flags:
                    send(self.SETTINGS, 1, 0)
                elif kind == self.DATA and flags & self.ENDS and self.mood != "silent":
                    status = b"8" if self.mood == "exhausted" else b"0"
                    send(self.HEADERS, self.ENDS | self.ENDS_HEADERS, stream, b"\x88\x00\x0ccontent-type\x10application/grpc\x00\x0bgrpc-status\x01" + status)


class NameServer:
    """Knows n1.lab.test and the others. It has a mood for each address that asks."""
    CODES = {"fails": 2, "refuses": 5}

    @staticmethod
    @functools.cache
    def of(lab):
        return NameServer(lab)

    def __init__(self, lab):
        self.moods, self._addresses = {}, {member.name.encode(): member.ip for member in lab.members}
        self._socket = socket.socket(type=socket.SOCK_DGRAM)
        self._socket.bind((lab.members[0].router, 53))
        sh(f"echo 'nameserver {lab.members[0].router}' > {ROOT}/resolv.conf; mount --bind {ROOT}/resolv.conf /etc/resolv.conf")
        spawn(self._serve)

    def _serve(self):
        while True:
            query, asker = self._socket.recvfrom(512)
            mood, question = self.moods.get(asker[0]), query[12:query.index(0, 12) + 5]
            address = self._addresses.get(question[1:1 + question[0]])
            answer = b""
            if address and not mood and question[-4:-2] == b"\x00\x01":
                answer = b"\xc0\x0c" + struct.pack(">HHIH", 1, 1, 0, 4) + socket.inet_aton(address)
            if mood != "silent":
                self._socket.sendto(query[:2] + struct.pack(">5H", 0x8180 | self.CODES.get(mood, 0), 1, bool(answer), 0, 0) + question + answer, asker)

"""Members on the loopback interface of this network namespace, each with a volume of its own."""
import contextlib
import http.client
import os
import random
import shutil
import socket
import subprocess
import time

import grpc
from etcd3 import etcdrpc as pb

KIB, MIB = 1 << 10, 1 << 20
now = time.monotonic
STARTED = now()


class Full(Exception):
    """A member has refused a write at one of its limits."""


def say(text):
    print(f"{now() - STARTED:5.1f} {text[:600]}")


def sh(script):
    subprocess.run(["sh", "-ec", script], check=True, stdin=subprocess.DEVNULL)


def noise(size, seed):
    """Text that the key index cannot shorten."""
    return random.Random(seed).randbytes(size // 2).hex()


def below(prefix):
    return {"key": prefix, "range_end": prefix[:-1] + bytes([prefix[-1] + 1])}


def puts(pairs, lease=0):
    return pb.TxnRequest(success=[pb.RequestOp(request_put=pb.PutRequest(key=key, value=value, lease=lease)) for key, value in pairs])


class Member:
    def __init__(self, cluster, number):
        self.cluster, self.name, self.process, self.channel, self.login = cluster, f"n{number}", None, None, []
        self.port = 2379 + 100 * number
        self.address, self.peer_url = f"127.0.0.1:{self.port}", f"http://127.0.0.1:{self.port + 1}"
        self.volume, self.log = cluster.directory / self.name, cluster.logs / f"{self.name}.log"
        self.volume.mkdir()
        self.log.write_text("")

    def __repr__(self):
        return self.name

    def mount(self, mebibytes, ext4=False):
        if ext4:
            sh(f"cd '{self.cluster.directory}'; truncate -s {mebibytes}M {self}.img; mkfs.ext4 -q -b 4096 -N 256 -J size=4 {self}.img; mount -o loop {self}.img {self}")
        else:
            sh(f"mount -t tmpfs -o size={mebibytes}m none '{self.volume}'")

    def enlarge(self, added_bytes):
        sh(f"mount -o remount,size={shutil.disk_usage(self.volume).total + added_bytes} '{self.volume}'")

    def fill(self, leaving):
        """Another program's file grows, until only so many bytes are free."""
        with (self.volume / "other").open("ab") as file:
            if (more := shutil.disk_usage(self.volume).free - leaving) > 0:
                os.posix_fallocate(file.fileno(), file.tell(), more)

    def start(self):
        peers = ",".join(f"{member}={member.peer_url}" for member in self.cluster.members)
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                ["tenet", f"--name={self}", f"--data-dir={self.volume}/data", f"--listen-client-urls=http://{self.address}",
                 f"--advertise-client-urls=http://{self.address}", f"--listen-peer-urls={self.peer_url}", f"--initial-advertise-peer-urls={self.peer_url}",
                 f"--initial-cluster={peers}", "--bcrypt-cost=4", "--max-txn-ops=1000", *self.cluster.flags],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def connect(self):
        """Waits for the port first, because gRPC would pause for seconds after a refused connection."""
        end = now() + self.cluster.wait_seconds
        with socket.socket() as probe:
            while probe.connect_ex(("127.0.0.1", self.port)) != 0:
                self.cluster.require_running()
                assert now() < end, f"{self} does not listen"
                time.sleep(0.02)
        self.channel = grpc.insecure_channel(self.address, [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1), ("grpc.max_receive_message_length", -1)])
        self.login = []
        if self.cluster.password:
            answer = self.call("Auth/Authenticate", pb.AuthenticateRequest(name="root", password=self.cluster.password))
            self.login = [("token", pb.AuthenticateResponse.FromString(answer).token)]
        self.count(b"probe")

    def call(self, method, request):
        """Repeats the call while the member is busy or starts. Returns the bytes of the response."""
        message = request if isinstance(request, bytes) else request.SerializeToString()
        end = now() + self.cluster.wait_seconds
        while True:
            self.cluster.require_running()
            try:
                return self.channel.unary_unary("/etcdserverpb." + method)(message, timeout=self.cluster.wait_seconds, metadata=self.login)
            except grpc.RpcError as error:
                code, text = error.code(), error.details()
            if code == grpc.StatusCode.RESOURCE_EXHAUSTED:
                raise Full(text)
            is_temporary = code == grpc.StatusCode.UNAVAILABLE or text in ("etcdserver: too many requests", "raft proposal dropped")
            assert is_temporary and now() < end, f"{method} at {self}: {text}"
            time.sleep(0.05)

    def get(self, prefix, **options):
        return pb.RangeResponse.FromString(self.call("KV/Range", pb.RangeRequest(**below(prefix), **options)))

    def count(self, prefix):
        return self.get(prefix, count_only=True).count

    def status(self):
        return pb.StatusResponse.FromString(self.call("Maintenance/Status", b""))

    def is_ready(self):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=self.cluster.wait_seconds)) as connection:
            connection.request("GET", "/readyz")
            return connection.getresponse().status == 200

    def takes_writes(self):
        try:
            self.call("KV/Put", pb.PutRequest(key=b"probe", value=b"1"))
            return True
        except Full:
            return False

    def content(self):
        """The revision, the number of keys, and the sizes of the lists of leases, users and roles."""
        keys = self.get(b"/", count_only=True)
        lists = [pb.AuthEnableResponse.FromString(self.call(method, b"")) for method in ("Lease/LeaseLeases", "Auth/UserList", "Auth/RoleList")]
        # That type knows only the header, which differs between members.
        for answer in lists:
            answer.ClearField("header")
        return keys.header.revision, keys.count, *(answer.ByteSize() for answer in lists)


class Cluster:
    def __init__(self, directory, logs, size, upkeep):
        assert os.getpid() == 1, "start this through run.sh"
        sh("ip link set lo up")
        self.directory, self.logs, self.upkeep, self.wait_seconds = directory, logs, upkeep, 25
        self.flags, self.bystanders, self.password = ["--upkeep=auto"] if upkeep else [], [], None
        self.members = [Member(self, number + 1) for number in range(size)]

    def start(self, *flags):
        """A flag replaces an earlier one of its name."""
        self.flags += flags
        for member in self.members:
            member.start()
        for member in self.members:
            member.connect()

    def wait_until(self, what, condition):
        end = now() + self.wait_seconds
        while not condition():
            assert now() < end, f"waited in vain until {what}"
            time.sleep(0.1)

    def require_logins(self):
        self.password, tool = "secret", f"tenetctl --endpoints={self.members[0].address}"
        sh(f"{tool} user add root:{self.password}; {tool} user grant-role root root; {tool} auth enable")
        os.environ["ETCDCTL_USER"] = f"root:{self.password}"
        for member in self.members:
            member.connect()

    def kill(self):
        self.require_running()
        for member in self.members:
            member.process.kill()
        for member in self.members:
            member.process.wait()

    def crash(self):
        """kill -9 for all members. They must come back with all that they had."""
        before = self.members[0].content()
        self.kill()
        self.start()
        for member in self.members:
            assert member.content() == before, f"{member} has {member.content()} instead of {before}"
        say(f"restarted after kill -9 with {before[1]} keys")

    def restart_in_turn(self, flag):
        self.flags.append(flag)
        for member in self.members:
            member.process.terminate()
            member.process.wait(self.wait_seconds)
            member.start()
            member.connect()

    def add_bystanders(self, keys, name_bytes=0):
        """Another application's keys. Some have a lease."""
        first = self.members[0]
        lease = pb.LeaseGrantResponse.FromString(first.call("Lease/LeaseGrant", pb.LeaseGrantRequest(TTL=36000))).ID
        for start in range(0, keys, 100):
            first.call("KV/Txn", puts(((f"/app/{number}{noise(name_bytes, number)}".encode(), b"%d" % -number) for number in range(start, start + 100)), lease if start == 0 else 0))
        self.bystanders = list(first.get(b"/app/").kvs)
        assert len(self.bystanders) == keys

    def require_bystanders(self):
        for member in self.members:
            assert list(member.get(b"/app/").kvs) == self.bystanders, f"the keys of a bystander have changed at {member}"

    def require_running(self):
        for member in self.members:
            assert member.process.poll() is None, f"{member} has ended with {member.process.returncode}"

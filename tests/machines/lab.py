"""Members on machines of their own. Each has a network namespace and a volume, and this process is the router between them."""
import collections
import contextlib
import fcntl
import http.client
import json
import os
import pathlib
import select
import struct
import subprocess
import time

from host import LIBC, PROGRAMS, ROOT, Failed, Host, attempt, b64, now, sh, spawn, until

ETCD = os.path.expanduser(os.environ.get("TENET_ETCD_DIR", "~/.cache/tenet-etcd")) + "/sid/etcd"


class Member(Host):
    def __init__(self, lab, number):
        super().__init__(f"n{number}", link_options="gso_max_segs 1")
        self.lab, self.ip = lab, f"10.77.{number}.2"
        self.program, self.flags, self.variables = f"{PROGRAMS}/tenet/tenet", [], {}
        self.url, self.peer_url = f"http://{self.ip}:2379", f"http://{self.ip}:2380"
        self.volume = f"{ROOT}/{self.name}"
        self.directory, self.log = self.volume + "/data", pathlib.Path(self.volume + ".log")
        sh(f"mkdir {self.volume}; touch {self.log}; ip addr add 10.77.{number}.1/24 dev {self}; ip link set {self} up")
        self.sh(f"ip addr add {self.ip}/24 dev eth0; ip route add 10.77.0.0/16 via 10.77.{number}.1")

    @property
    def others(self):
        return [other for other in self.lab.members if other is not self]

    def start(self, errors=None):
        cluster = ",".join(f"{member.name}={member.peer_url}" for member in self.lab.members)
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [*self.enter, self.program, f"--name={self.name}", f"--data-dir={self.directory}",
                 f"--listen-client-urls={self.url}", f"--advertise-client-urls={self.url}", f"--listen-metrics-urls=http://{self.ip}:2381",
                 f"--listen-peer-urls={self.peer_url}", f"--initial-advertise-peer-urls={self.peer_url}", f"--initial-cluster={cluster}", *self.flags],
                stdin=subprocess.DEVNULL, stdout=log, stderr=errors or log, env=os.environ | self.variables)

    def mount_disk(self):
        """Puts the data directory on a file system that can be frozen."""
        sh(f"cd {self.volume}; truncate -s 900M image; mkfs.ext4 -q -m 0 image; mkdir disk; mount -o loop image disk")
        self.directory = f"{self.volume}/disk/data"

    def hold_thread(self, name):
        """Stops a sleeping thread for ever, as a debugger does."""
        seize, interrupt, any_child = 0x4206, 0x4207, 0x40000000
        task, = [task for task in pathlib.Path(f"/proc/{self.process.pid}/task").iterdir() if (task / "comm").read_text().strip() == name]
        until("the thread sleeps", lambda: ") S " in (task / "stat").read_text())
        assert LIBC.ptrace(seize, int(task.name), None, None) == 0 and LIBC.ptrace(interrupt, int(task.name), None, None) == 0
        os.waitpid(int(task.name), any_child)

    @contextlib.contextmanager
    def _request(self, port, method, path, timeout, body=None, headers=None):
        try:
            with contextlib.closing(http.client.HTTPConnection(self.ip, port, timeout=timeout)) as connection:
                connection.request(method, path, body, headers or {})
                yield connection.getresponse()
        except (OSError, http.client.HTTPException) as problem:
            raise Failed(f"{self}: {problem!r}") from None

    def stream(self, path, body, timeout, headers=None):
        with self._request(2379, "POST", "/v3/" + path, timeout, json.dumps(body), headers) as response:
            yield from map(json.loads, response)

    def call(self, path, body, timeout=3):
        answer = next(self.stream(path, body, timeout), {})
        if "header" not in answer.get("result", answer):
            raise Failed(f"{self}: {answer}")
        return answer

    def page(self, path):
        with self._request(2381, "GET", path, timeout=10) as response:
            return response.status, response.read().decode()

    def passes(self, path):
        return self.page(path)[0] == 200

    def fails(self, path, reason):
        status, text = self.page(path)
        return status == 503 and reason in text

    def status(self):
        """The findings that tenetctl status shows for the whole cluster."""
        command = [f"{PROGRAMS}/tenetctl/tenetctl", f"--endpoints={self.url}", "status", "-w", "json"]
        return json.loads(subprocess.run(command, stdout=subprocess.PIPE, env=os.environ | {"NO_PROXY": "*"}).stdout)["findings"]

    def findings(self):
        return {finding["code"] for finding in self.status()}

    def problems(self):
        """The code of each finding above info, with the names of its members."""
        return [(finding["code"], set(finding.get("members", []))) for finding in self.status() if finding["level"] != "info"]

    def watch(self, key, timeout):
        """Requires a leader, as Kubernetes does."""
        answers = self.stream("watch", {"create_request": {"key": b64(key)}}, timeout, {"Grpc-Metadata-hasleader": "true"})
        assert next(answers)["result"]["created"]
        return answers

    def put(self, key="k", value="v", **more):
        return self.call("kv/put", {"key": b64(key), "value": b64(value), **more})

    def count(self, prefix):
        return int(self.call("kv/range", {"key": b64(prefix), "range_end": b64(prefix + "~"), "count_only": True}).get("count", 0))

    def leads(self):
        return "\netcd_server_is_leader 1" in self.page("/metrics")[1]

    def hold_lock(self, ttl=12):
        """A healthy client of this member, which renews the lease of its key every second."""
        lease = until("a lease is granted", lambda: self.call("lease/grant", {"TTL": ttl}))["ID"]
        until("its key is written", lambda: self.put(f"lock/{self}", lease=lease))

        def renew():
            while True:
                attempt(lambda: self.call("lease/keepalive", {"ID": lease}))
                time.sleep(1)
        spawn(renew)


class Lab:
    def __init__(self, size):
        assert os.getpid() == 1, "start this through run.sh"
        sh(f"""mount -t tmpfs none {ROOT}; ip link set lo up
            cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 | tee conf/all/rp_filter conf/default/rp_filter
            nft 'add table ip lab; add chain ip lab wire {{ type filter hook forward priority 0; }}'""")
        self.members = [Member(self, number + 1) for number in range(size)]

    def start(self, *flags):
        """Returns the leader, then the others."""
        for member in self.members:
            member.flags += flags
            member.start()
        self.require_writes()
        leader = self.leader()
        return [leader, *leader.others]

    def require_writes(self):
        for member in self.members:
            until(f"{member} takes a write", member.put)

    def leader(self):
        return until("there is a leader", lambda: next((member for member in self.members if attempt(member.leads)), None))

    @contextlib.contextmanager
    def firewall(self, pairs):
        """The first of each pair cannot reach the peer port of the second."""
        for source, target in pairs:
            sh(f"nft add rule ip lab wire ip saddr {source.ip} ip daddr {target.ip} tcp dport 2380 drop")
        yield
        sh("nft flush chain ip lab wire")

    @contextlib.contextmanager
    def frozen(self, *members):
        """Writes to these members' disks hang. Not even SIGKILL ends such a writer, so the disks are thawed in any case."""
        with contextlib.ExitStack() as thaw:
            for member in members:
                sh(f"fsfreeze --freeze {member.volume}/disk")
                thaw.callback(sh, f"fsfreeze --unfreeze {member.volume}/disk")
            yield

    def move_away(self, member, round_trip):
        """Delays the packets between one member and the others, by a detour through this process."""
        line, set_interface, bare_packets = os.open("/dev/net/tun", os.O_RDWR), 0x400454CA, 0x1001
        fcntl.ioctl(line, set_interface, struct.pack("16sH22x", b"far", bare_packets))
        sh("ip link set far up txqueuelen 10000; ip route add default dev far table 7")
        for other in member.others:
            sh(f"ip rule add iif {member} to {other.ip} table 7; ip rule add iif {other} to {member.ip} table 7")

        def carry():
            packets = collections.deque()
            while True:
                if select.select([line], [], [], max(0, packets[0][0] - now()) if packets else None)[0]:
                    packets.append((now() + round_trip / 2, os.read(line, 65536)))
                while packets and packets[0][0] <= now():
                    os.write(line, packets.popleft()[1])
        spawn(carry)

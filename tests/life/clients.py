"""Those who hold files of the cluster, and what it has promised them. They use the JSON gateway, because a program for each call would cost too much."""
import base64
import contextlib
import http.client
import itertools
import json
import ssl
import threading
import time

from host import Failed, attempt, b64, now, spawn
from hosts import CLIENT_PORT, PEER_PORT, eventually


class Refused(Failed):
    """A member has turned these files down. A closed port or a timeout is no refusal."""


class Files:
    """A certificate with its key, as they were when somebody copied them."""

    def __init__(self, owner, certificate, key, port=CLIENT_PORT):
        self.owner, self.port, self.key, self.label = owner, port, key.read_text(), f"{certificate.name} of {owner}"
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        try:
            self.context.load_verify_locations(certificate.parent / "ca.crt")
            self.context.load_cert_chain(certificate, key)
        except OSError as problem:
            raise Failed(f"{self}: {problem!r}") from None

    def __repr__(self):
        return self.label

    @staticmethod
    def root_of(machine):
        return eventually("the key fits the certificate", lambda: Files(machine, machine.pki / "root.crt", machine.pki / "root.key"))

    @staticmethod
    def peer_of(machine):
        return eventually("the key fits the certificate", lambda: Files(machine, machine.pki / "peer.crt", machine.pki / "member.key", PEER_PORT))

    @staticmethod
    def all_of(*machines):
        return [read(machine) for machine in machines for read in (Files.root_of, Files.peer_of)]

    def trust_anybody(self):
        """Only the member can then be the one that refuses."""
        self.context.check_hostname = False
        self.context.verify_mode = ssl.CERT_NONE

    def open(self, machine):
        with Connection(self, machine) as connection:
            return connection.probe()

    def are_refused(self, machine):
        with Connection(self, machine) as connection:
            return connection.is_refused()

    def put(self, machine, key):
        with Connection(self, machine) as connection:
            return connection.put(key)


class Connection(contextlib.AbstractContextManager):
    def __init__(self, files, machine):
        self.files, self.machine, self.http = files, machine, http.client.HTTPConnection(machine.ip, files.port)

    def __exit__(self, *_):
        self.http.close()

    def _ask(self, path, body=None):
        try:
            self.http.sock = self.http.sock or self.files.context.wrap_socket(self.machine.connect(self.files.port), server_hostname=self.machine.ip)
            self.http.request("POST" if body else "GET", path, body and json.dumps(body).encode())
            response = self.http.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as problem:
            self.http.close()
            kind = Refused if isinstance(problem, (ssl.SSLError, ConnectionResetError, BrokenPipeError)) else Failed
            raise kind(f"{self.files} at {self.machine}: {problem!r}") from None
        if response.status != 200:
            raise (Refused if response.status in (401, 403) else Failed)(f"{self.files} at {self.machine}: {response.status} {text}")
        return json.loads(text)

    def probe(self):
        """A standby answers this too."""
        return self._ask("/members") if self.files.port == PEER_PORT else self._ask("/v3/kv/range", {"key": b64(f"/{self.files.owner}/"), "serializable": True})

    def is_refused(self):
        try:
            self.probe()
            return False
        except Refused:
            return True

    def put(self, key):
        return self._ask("/v3/kv/put", {"key": b64(key), "value": b64(key[::-1])})

    def keys(self, prefix, serializable):
        answer = self._ask("/v3/kv/range", {"key": b64(prefix), "range_end": b64(prefix + "~"), "serializable": serializable})
        return {base64.b64decode(pair["key"]).decode(): base64.b64decode(pair["value"]).decode() for pair in answer.get("kvs", [])}


class Application:
    """Writes new keys at the voters in turn, through all operations, and remembers which must be there and which must not."""
    USER = "load"

    def __init__(self, cluster):
        self.cluster, self.numbers, self.paused = cluster, itertools.count(), threading.RLock()
        self.acknowledged, self.foreign, self.revision, self.faults = {}, set(), 0, []
        self.written_at, self.longest_wait = now(), 0

    def start(self, pause):
        def work():
            for turn in itertools.count():
                with self.paused:
                    if voters := [voter for voter in self.cluster.voters if voter.runs]:
                        attempt(lambda: self.write(voters[turn % len(voters)]))
                time.sleep(pause)

        threading.excepthook = lambda failure: self.faults.append(failure.exc_value)
        spawn(work)

    def write(self, machine):
        with self.paused:
            key = f"/{self.USER}/{next(self.numbers)}"
            revision = int(self.cluster.files_of(self.USER)[-1].put(machine, key)["header"]["revision"])
            assert revision > self.revision, f"the revision has gone from {self.revision} to {revision} at {machine}"
            self.acknowledged[key], self.revision = time.time(), revision
            self.longest_wait, self.written_at = max(self.longest_wait, now() - self.written_at), now()
            return key

    def write_elsewhere(self, machine):
        """A write to a copy or a fork, or one that a restore takes back."""
        key = f"/{self.USER}/at-{machine}-{next(self.numbers)}"
        self.foreign.add(key)
        files = Files.root_of(machine)
        files.trust_anybody()
        return files.put(machine, key)

    def before(self, moment):
        return {key: at for key, at in self.acknowledged.copy().items() if at <= moment}

    def may_lose_after(self, moment):
        with self.paused:
            self.acknowledged = self.before(moment)

    def require_data(self, machine, moment, serializable=False):
        expected = self.before(moment)
        with Connection(Files.root_of(machine), machine) as connection:
            found = connection.keys(f"/{self.USER}/", serializable)
        if missing := [key for key in expected if found.get(key) != key[::-1]]:
            # Only a serializable read may lag.
            raise (Failed if serializable else AssertionError)(f"{machine} lacks {len(missing)} acknowledged writes: {missing[:5]}")
        assert self.foreign.isdisjoint(found), f"{machine} has writes of another history: {self.foreign & found.keys()}"
        return True

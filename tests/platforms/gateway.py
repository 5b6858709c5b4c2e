"""Calls a member through its JSON gateway, and waits for conditions."""
import base64
import http.client
import json
import time
from typing import Any, Callable, NamedTuple, Optional, TypeVar

MIB = 1 << 20
T = TypeVar("T")


class Failed(Exception):
    """A call without a good answer."""


class Record(NamedTuple):
    value: bytes
    revision: int


def until(what: str, test: Callable[[], Optional[T]], seconds: float = 120) -> T:
    """Returns the first true result of the test."""
    end = time.monotonic() + seconds
    while True:
        try:
            result, problem = test(), ""
        except Failed as failure:
            result, problem = None, f": {failure}"
        if result:
            return result
        assert time.monotonic() < end, f"not within {seconds} s: {what}{problem}"
        time.sleep(0.1)


def b64(data: bytes) -> str:
    return base64.b64encode(data).decode()


class Gateway:
    """For one thread. It keeps its connection, because an emulated kernel takes long to accept one."""

    def __init__(self, port: int) -> None:
        self._connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def _request(self, method: str, path: str, body: Optional[bytes] = None) -> str:
        try:
            self._connection.request(method, path, body)
            response = self._connection.getresponse()
            text = response.read().decode()
        except (OSError, http.client.HTTPException) as problem:
            self._connection.close()
            raise Failed(repr(problem)) from None
        if response.status != 200:
            raise Failed(text)
        return text

    def call(self, path: str, **fields: Any) -> dict[str, Any]:
        return json.loads(self._request("POST", "/v3/" + path, json.dumps(fields).encode()))

    def put(self, key: str, value: bytes, **fields: Any) -> Record:
        return Record(value, int(self.call("kv/put", key=b64(key.encode()), value=b64(value), **fields)["header"]["revision"]))

    def revision(self) -> int:
        return int(self.call("kv/range", key=b64(b"none"))["header"]["revision"])

    def records(self, prefix: str) -> dict[str, Record]:
        found = self.call("kv/range", key=b64(prefix.encode()), range_end=b64(prefix.encode() + b"\xff")).get("kvs", [])
        return {base64.b64decode(kv["key"]).decode(): Record(base64.b64decode(kv.get("value", "")), int(kv["mod_revision"])) for kv in found}

    def compact_and_defragment(self) -> int:
        """Returns the revision of the compaction."""
        revision = self.revision()
        self.call("kv/compaction", revision=revision, physical=True)
        self.call("maintenance/defragment")
        return revision

    def metric(self, name: str) -> float:
        """The sum over all labels."""
        lines = self._request("GET", "/metrics").splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith((name + " ", name + "{")))


def missing(expected: dict[str, Record], found: dict[str, Record]) -> list[str]:
    """The keys that are absent, or have another value or revision."""
    return [key for key, record in expected.items() if found.get(key) != record]

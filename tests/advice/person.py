"""An operator who knows which data the flood has left, and otherwise only what errors and `tenetctl usage` print."""
import json
import re
import subprocess
import time

from cluster import now, say
from floods import NAME, PREFIX

# A cleaning, a removal, and a cleaning after it.
REMEDIES_MAX = 3
LARGER_LIMIT = re.compile(r"--memory-limit=\d+MiB|--quota-backend-bytes=\d+|enlarge the disk, by about ([\d.]+) ([MG])B")


def command_in(error):
    found = re.search(r"'(tenetctl [^']+)'", error)
    assert found, f"this error names no command: {error}"
    return found[1]


class Person:
    def __init__(self, cluster, members=None):
        self.cluster = cluster
        self.tool = "tenetctl --endpoints=" + ",".join(member.address for member in members or cluster.members)

    def attempt(self, command):
        """Types a command into a shell. One from an error gets the endpoints."""
        line = command if "--endpoints" in command else command.replace("tenetctl", self.tool)
        result = subprocess.run(["bash", "-eo", "pipefail", "-c", line], stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if "-w json" not in command:
            say(f"$ {command}: {result.stdout[:60]!r} {result.stderr[-300:].strip()}")
        self.cluster.require_running()
        return result

    def run(self, command):
        result = self.attempt(command)
        assert result.returncode == 0, f"{command}: {result.stderr[-1000:]}"
        return result.stdout

    def remedies(self):
        return json.loads(self.run("tenetctl usage -w json")).get("remedies") or []

    def limit_bytes(self, name):
        limits = json.loads(self.run("tenetctl usage -w json"))["decision"]["limits"]
        return next(limit["limit_bytes"] for limit in limits if limit["name"] == name)

    def delete_flood(self, deletion="tenetctl del"):
        """Tries a deletion, and does what its errors say."""
        for _ in range(3):
            result = self.attempt(f"{deletion} --command-timeout=1m --prefix {PREFIX.decode()}")
            if result.returncode == 0:
                return
            advised = command_in(result.stderr.splitlines()[-1])
            if advised.startswith("tenetctl del"):
                deletion = advised
            else:
                self.run(advised)
        raise AssertionError("the errors do not lead to a deletion")

    def follow(self, remedy):
        text = remedy["text"]
        say(text)
        assert "/app/" not in str(remedy), f"the advice blames a bystander: {remedy}"
        if larger := LARGER_LIMIT.search(text):
            self.enlarge(larger)
        for kind in re.findall(r"tenetctl (user|role) delete NAME", text):
            self.run(f"tenetctl {kind} list | sed -n /^{NAME}/p | xargs -r -P 4 -n 1 tenetctl {kind} delete")
        if re.search("If you delete keys|Delete the keys that are not needed", text):
            self.delete_flood("tenetctl del --in-parts" if "del --in-parts" in text else "tenetctl del")
        for command in remedy["commands"]:
            self.run(command)

    def enlarge(self, limit):
        if limit[0].startswith("--"):
            self.cluster.restart_in_turn(limit[0])
        else:
            for member in self.cluster.members:
                member.enlarge(int(float(limit[1]) * {"M": 1e6, "G": 1e9}[limit[2]]))

    def free_space(self):
        """Follows the first remedy that keeps the limits, until usage has none and all members take writes."""
        followed, end = 0, now() + self.cluster.wait_seconds
        while True:
            takes_writes = all(member.takes_writes() for member in self.cluster.members)
            remedies = self.remedies()
            if takes_writes and not remedies:
                return
            remedy = next((remedy for remedy in remedies if not LARGER_LIMIT.search(remedy["text"])), None)
            if remedy and followed < REMEDIES_MAX:
                followed += 1
                self.follow(remedy)
                end = now() + self.cluster.wait_seconds
            else:
                assert now() < end, "the advice has not helped:\n" + self.run("tenetctl usage --limit 1")[-2500:]
                time.sleep(0.5)

    def raise_limit(self):
        remedies = self.remedies()
        larger = [remedy for remedy in remedies if LARGER_LIMIT.search(remedy["text"])]
        assert larger, f"no remedy names a larger limit: {remedies}"
        self.follow(larger[0])
        end = now() + self.cluster.wait_seconds
        while not all(member.takes_writes() for member in self.cluster.members):
            assert now() < end, "the larger limit has not helped"
            time.sleep(0.2)

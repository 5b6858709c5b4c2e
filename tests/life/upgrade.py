"""A cluster that an earlier release has made gets today's programs, one machine at a time and under load."""
import os
import random
import re

from clients import Files
from host import PROGRAMS
from hosts import Machine, Network, say
from model import Cluster
from operations import Operator, did

OUTAGE_SECONDS_MAX = 20


def released_cluster(logs, release="LIFE_RELEASED"):
    network = Network(logs, ipv6=False)
    network.programs = os.environ[release]
    cluster = Cluster(network)
    operator = Operator(cluster, random.Random(0), interruptions=0)
    operator.found(voters=3, has_archive=True, has_audit_log=False, has_standby=False, pause=0.05)
    cluster.check()
    network.programs = PROGRAMS
    return cluster, operator


def upgrade(cluster, machine, programs=PROGRAMS):
    did("upgrade" if programs == PROGRAMS else "downgrade", machine)
    cluster.application.longest_wait = 0
    machine.end()
    machine.programs = programs
    machine.start()
    cluster.check()
    say(f"  the longest time without a write was {cluster.application.longest_wait:.1f} s")
    assert cluster.application.longest_wait < OUTAGE_SECONDS_MAX


def restore(cluster, operator):
    machine, old = Machine(cluster.network), cluster.members
    did("restore after the upgrade", machine)
    moment, source = operator.archived(machine)
    operator.lose(old, "off")
    cluster.application.may_lose_after(moment)
    operator.set_up(machine, "init", *source)
    cluster.begin(machine)
    cluster.check()
    say(f"{len(cluster.application.acknowledged)} acknowledged writes are there")


def revoke_beside_older(cluster, user, upgraded, older):
    """Returns the files, which the model then counts neither as valid nor as withdrawn."""
    did("revoke beside older members", user)
    ended = cluster.files_of(user)
    with cluster.ending(ended, "revoked beside older members", upgraded):
        _, output = upgraded[0].run("tenetctl", "user", "revoke", user)
    named = [member for member in cluster.members if re.search(rf"\b{member}\b", output)]
    assert named == older and "upgrade" in output.lower(), f"it does not say that {older} cannot enforce this: {output}"
    cluster.withdrawn = [files for files in cluster.withdrawn if files not in ended]
    return ended


def old_files(logs):
    cluster, operator = released_cluster(logs)
    first, second, third = cluster.voters
    for user in ("bert", "carl", "dora", "emil", "root"):
        operator.issue(user)
    of_third = Files.all_of(third)

    upgrade(cluster, first)
    revoked = revoke_beside_older(cluster, "anna", [first], [second, third])
    # An older member rewrites the record, and must pass the revocation on.
    operator.issue("fred", third)
    upgrade(cluster, second)
    assert all(files.are_refused(second) for files in revoked), f"{revoked} works at {second} after its upgrade"
    cluster.withdrawn = revoked + revoke_beside_older(cluster, "bert", [first, second], [third])
    upgrade(cluster, third)

    for end, user in ((operator.revoke, "carl"), (operator.delete, "dora"), (operator.revoke, "fred"), (operator.issue, "anna")):
        end(user)
        cluster.check()
    with cluster.ending(of_third, "from before the upgrade", [first, second]):
        operator.remove(third)
    cluster.check()
    operator.revoke("root")
    operator.join_again(third)
    cluster.check()
    restore(cluster, operator)


def mixed_versions(logs):
    cluster, operator = released_cluster(logs)
    first, second, third = cluster.voters
    upgrade(cluster, first)
    for step in (lambda: operator.move(first), operator.join):
        step()
        cluster.check()

    of_users, of_machines = cluster.valid.copy(), Files.all_of(*cluster.members)
    operator.rotate()
    operator.retire(of_users + of_machines, first)
    # Machines keep their keys until the last one is upgraded.
    cluster.withdrawn = of_users
    cluster.check()
    upgrade(cluster, second)
    upgrade(cluster, third)
    old_keys = {files.key for files in of_machines}
    cluster.expect("all machines have new keys", lambda: old_keys.isdisjoint(files.key for files in Files.all_of(*cluster.members)))
    cluster.withdrawn += of_machines
    cluster.check()
    restore(cluster, operator)


def there_and_back(logs):
    """The cluster has a succession, a standby and revocations. Each mix of versions issues and revokes."""
    cluster, operator = released_cluster(logs, "LIFE_WITH_VERDICTS")
    released = cluster.network.programs = cluster.voters[0].programs
    for step in (operator.restore_in_place, operator.join_standby, lambda: operator.revoke(operator.holder("anna"))):
        step()
        cluster.check()
    for programs in (PROGRAMS, released):
        for machine, end in zip(cluster.members, (operator.revoke, operator.delete) * 2):
            upgrade(cluster, machine, programs)
            operator.issue("bert", cluster.voters[0])
            end("bert")
            operator.issue(f"user-of-{machine}", cluster.voters[-1])
            cluster.check()

    # The older main site stops for a standby of today.
    upgrade(cluster, cluster.standby)
    operator.take_over()
    while cluster.forks:
        operator.come_back()
    cluster.check()
    say(f"{len(cluster.application.acknowledged)} acknowledged writes are there, and {len(cluster.withdrawn)} withdrawn files are refused")


UPGRADES = {"upgrade-back": there_and_back, "upgrade-files": old_files, "upgrade-mixed": mixed_versions}

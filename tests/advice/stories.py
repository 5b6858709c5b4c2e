"""Each limit has a way out, and the advice finds it. A story's name ends with the number of members, and with `upkeep` or `manual`."""
import collections
import functools
import pathlib
import re
import signal
import sys

from cluster import KIB, MIB, Cluster, Full, below, pb, say
from floods import PREFIX, history, holders, keys, leases, numbers, permissions, pour, prefix_of, users
from person import Person, command_in

Limit = collections.namedtuple("Limit", "refusal flags disk_mebibytes bystanders bystander_bytes ext4 logins", defaults=([], 2048, 2000, 0, False, False))
MEMORY = Limit("fill the memory limit", ["--memory-limit=64MiB"])
# Long names of bystanders take more than half, so that small records fill the rest sooner.
LITTLE_MEMORY = MEMORY._replace(bystander_bytes=2600)
QUOTA = Limit("database space exceeded", [f"--quota-backend-bytes={8 * MIB}"])
# Two segments of the log take half of a small disk. A majority that the others' writes fill raises NOSPACE.
DISK = Limit("disk of this member is full|database space exceeded", disk_mebibytes=116)
PREFIX_QUOTA = Limit("prefix quota exceeded")

ALL = ("1-manual", "1-upkeep", "3-manual", "3-upkeep")
SOME = ("1-manual", "3-upkeep")
OTHERS = ("1-upkeep", "3-manual")
STORIES = {}


def story(name, setups, run, *arguments):
    for setup in setups:
        STORIES[f"{name}-{setup}"] = functools.partial(run, *arguments)


def start(cluster, limit):
    for member in cluster.members if limit.disk_mebibytes else []:
        member.mount(limit.disk_mebibytes, limit.ext4)
    cluster.start(*limit.flags)
    cluster.add_bystanders(limit.bystanders, limit.bystander_bytes)
    if limit.logins:
        cluster.require_logins()


def fill(members, limit, flood, steps):
    accepted, refusals = pour(members, flood, steps)
    assert refusals, "the flood was never refused"
    assert all(re.search(limit.refusal, refusal) for refusal in refusals), refusals
    return accepted, min(refusals)


def require_accepted(members, flood, steps):
    assert pour(members, flood, steps) == (steps, set()), f"there is no space for {steps} steps"


def twice(cluster, writers, limit, flood, steps, way_out):
    """One small put would prove little, so the way out must make space for a quarter of the first flood."""
    quarter = 0
    for _ in range(2):
        accepted, refusal = fill(writers, limit, flood, steps)
        quarter = quarter or accepted // 4
        assert quarter > 0, "the flood was refused at once"
        cluster.crash()
        way_out(refusal)
        require_accepted(writers, flood, quarter)
        cluster.require_bystanders()


def freed(limit, flood, steps, cluster):
    start(cluster, limit)
    twice(cluster, cluster.members, limit, flood, steps, lambda _: Person(cluster).free_space())


def deleted_at_once(limit, flood, steps, cluster):
    """The person begins with one deletion for all, as with etcd, and asks usage only afterwards."""
    def way_out(_):
        Person(cluster).delete_flood()
        Person(cluster).free_space()
    start(cluster, limit)
    twice(cluster, cluster.members, limit, flood, steps, way_out)


def raised(limit, flood, steps, cluster):
    def way_out(_):
        before = cluster.members[0].count(PREFIX)
        Person(cluster).raise_limit()
        assert cluster.members[0].count(PREFIX) == before
    start(cluster, limit)
    twice(cluster, cluster.members, limit, flood, steps, way_out)


def rewritten(limit, flood, steps, cluster):
    """History costs no key. With upkeep it needs no person either: the steps, which fill a member without upkeep, are all accepted."""
    if cluster.upkeep:
        start(cluster, limit)
        for _ in range(2):
            require_accepted(cluster.members, flood, steps)
            cluster.crash()
    else:
        freed(limit, flood, steps, cluster)
    assert max(pair.create_revision for pair in cluster.members[0].get(PREFIX, keys_only=True).kvs) == max(pair.mod_revision for pair in cluster.bystanders) + 1


def full_prefix(quota, cluster):
    """The error names two ways out. The first round deletes, and the second raises the quota."""
    person, rounds = Person(cluster), iter(("delete", "raise"))

    def way_out(refusal):
        assert all(member.takes_writes() for member in cluster.members), "a full prefix stops the others"
        if next(rounds) == "delete":
            assert "Delete keys there" in refusal
            person.delete_flood()
        else:
            person.run(command_in(refusal).replace("SIZE", "4MiB").replace("COUNT", "4000"))
        # A member checks a write against what it has applied.
        cluster.require_bystanders()
    start(cluster, PREFIX_QUOTA)
    person.run(f"tenetctl quota set {PREFIX.decode()} {quota}")
    twice(cluster, cluster.members, PREFIX_QUOTA, keys(20, value_bytes=KIB), 200, way_out)


def too_small_a_limit(flood, steps, cluster):
    member, = cluster.members
    start(cluster, MEMORY._replace(flags=["--memory-limit=192MiB"]))
    fill([member], MEMORY, flood, steps)
    before = member.content()
    cluster.kill()
    cluster.flags += MEMORY.flags
    logged = member.log.stat().st_size
    member.start()
    assert member.process.wait(cluster.wait_seconds) > 0
    last_words = member.log.read_bytes()[logged:].decode().splitlines()[-1]
    say(last_words)
    named = re.findall(r"--memory-limit=(\d+)MiB", last_words)
    assert named and int(named[-1]) <= 2 * 192, "it names no limit, or one far beyond its need"
    cluster.start(f"--memory-limit={named[-1]}MiB")
    assert member.content() == before
    assert member.takes_writes()


def many_deletions(limit, flood, steps, cluster):
    """Eight clients at each member delete in parts of their own. The tombstones make a member fuller than any put can."""
    def delete(member, _):
        part = parts.popleft()
        try:
            member.call("KV/DeleteRange", pb.DeleteRangeRequest(**below(prefix_of(part))))
        except Full:
            parts.append(part)
            raise
    start(cluster, limit)
    fill(cluster.members, limit, flood, steps)
    person, parts, crashes = Person(cluster), collections.deque(range(next(numbers))), 2
    third = len(parts) // 3
    while parts:
        accepted, refusals = pour(cluster.members * 8, delete, min(third, len(parts)))
        assert accepted > 0, "the advice has not helped"
        if (crashes := crashes - 1) >= 0:
            cluster.crash()
        for refusal in refusals:
            person.run(command_in(refusal))
    assert cluster.members[0].count(PREFIX) == 0
    person.free_space()
    require_accepted(cluster.members, flood, third)


def one_role(limit, flood, steps, cluster):
    """One entry rewrites a role with all its permissions, or all users of a deleted role."""
    person = Person(cluster)
    start(cluster, limit)
    person.run("tenetctl role add staff")
    fill(cluster.members * 8, limit, flood, steps)
    cluster.crash()
    person.run("tenetctl --command-timeout=1m role delete staff")
    cluster.crash()
    assert all(member.takes_writes() for member in cluster.members)


def mount_small(cluster, small):
    for member in cluster.members:
        member.mount(DISK.disk_mebibytes if member in small else 2048)
    cluster.start()
    cluster.add_bystanders(DISK.bystanders)


def small_majority(flood, steps, cluster):
    """Neither the flood nor the person calls the members with the small disks."""
    large, *small = cluster.members
    mount_small(cluster, small)
    twice(cluster, [large], DISK, flood, steps, lambda _: Person(cluster, [large]).free_space())


def small_leader(flood, step_bytes, cluster):
    """The flood goes through all members, into the reserve of the small disk. It is measured out, because it could take the whole reserve before the next tick."""
    small, *large = cluster.members
    mount_small(cluster, [small])
    person = Person(cluster, [small])
    Person(cluster).run(f"tenetctl move-leader {small.status().header.member_id:x}")
    require_accepted(cluster.members, flood, person.limit_bytes("disk") // step_bytes + 1)
    cluster.wait_until("the member is not ready", lambda: not small.is_ready())
    require_accepted(cluster.members, flood, 12)
    cluster.wait_until("a large member leads", lambda: small.status().leader != small.status().header.member_id)
    assert all(member.is_ready() for member in large)
    assert f"The disk of {small} is full" in Person(cluster, large).attempt("tenetctl status").stdout
    person.raise_limit()
    cluster.wait_until("the member is ready", small.is_ready)


def other_files(flood, cluster):
    """They take all but a part of the reserve. Deleting keys would let writes through, and still nobody is told to."""
    def is_refused():
        """The members give up old segments, and the other program takes that space too."""
        for member in cluster.members:
            member.fill(leaving=50 * MIB)
        return not any(member.takes_writes() for member in cluster.members)
    start(cluster, DISK._replace(disk_mebibytes=600))
    require_accepted(cluster.members, flood, 800)
    cluster.wait_until("writes are refused", is_refused)
    assert all(member.is_ready() for member in cluster.members)
    for advice in Person(cluster).run("tenetctl usage"), Person(cluster).attempt("tenetctl status").stdout:
        assert "Other files take" in advice and not re.search(" del |delete those|delete keys", advice), advice
    for member in cluster.members:
        (member.volume / "other").unlink()
    cluster.wait_until("writes are accepted", lambda: all(member.takes_writes() for member in cluster.members))


def history_without_reserve(flood, steps, cluster):
    """Free pages are of no use without the reserve. But the live data is small, so its copy fits into the last of the disk."""
    def is_refused():
        for member in cluster.members:
            member.fill(leaving=8 * MIB)
        return not any(member.takes_writes() for member in cluster.members)
    start(cluster, DISK._replace(disk_mebibytes=400))
    require_accepted(cluster.members, flood, steps)
    # A hash commits the batch, which would not fit into what the other file leaves.
    cluster.require_bystanders()
    for member in cluster.members:
        member.call("Maintenance/Hash", b"")
    cluster.wait_until("writes are refused", is_refused)
    Person(cluster).free_space()
    require_accepted(cluster.members, flood, steps // 10)


def blocks_for_root(flood, steps, cluster):
    """df shows no free space, and root may write 100 MiB. The member takes what is beyond its reserve, and no more."""
    member, = cluster.members
    start(cluster, DISK._replace(ext4=True, disk_mebibytes=2048))
    member.fill(leaving=0)
    require_accepted([member], flood, 100)
    fill([member], DISK, flood, steps)
    cluster.crash()


def gibibyte(cluster):
    cluster.wait_seconds = 180
    freed(MEMORY._replace(flags=["--memory-limit=1GiB", f"--quota-backend-bytes={8 << 30}"], disk_mebibytes=None), keys(1000, name_bytes=100), 10000, cluster)


# A flood, and a number of its steps that is well beyond each limit that it meets.
LONG_KEYS = keys(50, name_bytes=KIB), 3000
SHORT_KEYS = keys(500), 4000
LARGE_VALUES = keys(20, value_bytes=5 * KIB), 3000
LEASES = leases(500), 1000
LARGE_USERS = users(30000), 2000

story("memory-keys", ALL, freed, MEMORY, *LONG_KEYS)
story("memory-short-keys", ALL[:2], freed, MEMORY, *SHORT_KEYS)
story("memory-history", ALL, rewritten, LITTLE_MEMORY, history(500), 500)
story("memory-leases", ALL, freed, MEMORY, *LEASES)
story("memory-users", ALL, freed, MEMORY, *LARGE_USERS)
story("memory-role-users", ALL[:1], one_role, LITTLE_MEMORY, holders("staff"), 20000)
story("memory-role-permissions", ALL[1:2], one_role, MEMORY, permissions("staff", 60 * KIB), 1000)
story("memory-logins", SOME, freed, MEMORY._replace(logins=True), *LONG_KEYS)
story("memory-plain-del", ALL[:2], deleted_at_once, LITTLE_MEMORY, *SHORT_KEYS)
story("memory-raised", SOME, raised, MEMORY, *LONG_KEYS)
story("memory-deletions", ALL[2:], many_deletions, LITTLE_MEMORY, *SHORT_KEYS)
story("memory-start-keys", ALL[:1], too_small_a_limit, *LONG_KEYS)
story("memory-start-leases", ALL[:1], too_small_a_limit, leases(5000), 1000)
story("memory-start-users", ALL[1:2], too_small_a_limit, *LARGE_USERS)

story("quota-keys", ALL, freed, QUOTA, *LARGE_VALUES)
story("quota-short-keys", SOME, freed, QUOTA, *SHORT_KEYS)
story("quota-history", ALL, rewritten, QUOTA, history(20, 5 * KIB), 200)
story("quota-leases", ALL, freed, QUOTA._replace(flags=[f"--quota-backend-bytes={MIB}", f"--max-request-bytes={32 * KIB}"], bystanders=200), *LEASES)
story("quota-users", ALL, freed, QUOTA, *LARGE_USERS)
story("quota-logins", OTHERS, freed, QUOTA._replace(logins=True), *LARGE_VALUES)
story("quota-plain-del", ALL[:2], deleted_at_once, QUOTA, *SHORT_KEYS)
story("quota-raised", OTHERS, raised, QUOTA, *LARGE_VALUES)

story("prefix-bytes", SOME, full_prefix, "--bytes 2MiB")
story("prefix-keys", OTHERS, full_prefix, "--keys 2000")

story("disk-keys", ALL, freed, DISK, *LARGE_VALUES)
story("disk-long-keys", SOME, freed, DISK._replace(ext4=True, disk_mebibytes=150), *LONG_KEYS)
story("disk-short-keys", ALL[1:2], freed, DISK, *SHORT_KEYS)
story("disk-history", ALL, rewritten, DISK, history(20, 5 * KIB), 800)
story("disk-leases", ALL[:2], freed, DISK._replace(disk_mebibytes=27), *LEASES)
story("disk-users", ALL, freed, DISK, *LARGE_USERS)
story("disk-logins", OTHERS, freed, DISK._replace(logins=True), *LARGE_VALUES)
story("disk-plain-del", ALL[:2], deleted_at_once, DISK, *LONG_KEYS)
story("disk-raised", ALL[:2], raised, DISK, keys(10, value_bytes=100 * KIB), 2000)
story("disk-deletions", ALL[2:], many_deletions, DISK, *LONG_KEYS)
story("disk-majority", ALL[2:], small_majority, *LARGE_VALUES)
story("disk-minority", ALL[2:], small_leader, LARGE_VALUES[0], 100 * KIB)
story("disk-other-files", SOME, other_files, LARGE_VALUES[0])
story("disk-root", ALL[:1], blocks_for_root, *LARGE_VALUES)
story("disk-one-key", ALL, rewritten, DISK._replace(disk_mebibytes=300), history(1, MIB), 400)
story("disk-no-reserve", ALL, history_without_reserve, history(1, MIB), 110)

story("gibibyte", ALL[1:2], gibibyte)


def run(name, directory, logs):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("out of time"))
    *_, size, mode = name.split("-")
    cluster = Cluster(pathlib.Path(directory), pathlib.Path(logs), int(size), mode == "upkeep")
    try:
        STORIES[name](cluster)
        cluster.require_bystanders()
    except BaseException:
        for member in cluster.members:
            print(f"{member}:", *(line[:400] for line in member.log.read_text().splitlines()[-8:]), sep="\n  ")
        raise


def show(*patterns):
    for pattern in patterns or [""]:
        print(*[name for name in STORIES if re.match(pattern, name)] or sys.exit(f"no story begins with {pattern}"), sep="\n")


{"run": run, "list": show}[sys.argv[1]](*sys.argv[2:])

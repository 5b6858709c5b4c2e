"""Runaway clients. A flood is a function that makes one numbered step at a member."""
import concurrent.futures
import itertools
import subprocess
import tempfile

from cluster import Full, noise, pb, puts, say

PREFIX = b"/flood/"
NAME = "flood-"
numbers = itertools.count()


def prefix_of(number):
    return PREFIX + b"%06d/" % number


def keys(count, name_bytes=0, value_bytes=0):
    first = puts((prefix_of(0) + f"{index:03}{noise(name_bytes, index)}".encode(), bytes(value_bytes)) for index in range(count)).SerializeToString()
    return lambda member, number: member.call("KV/Txn", first.replace(prefix_of(0), prefix_of(number)))


def history(count, value_bytes=0):
    write = keys(count, value_bytes=value_bytes)
    return lambda member, _: write(member, 0)


def leases(count):
    grant = pb.LeaseGrantRequest(TTL=36000).SerializeToString()

    def step(member, _):
        # h2load costs far less than Python, but it shows no refusal.
        member.call("Lease/LeaseGrant", grant)
        with tempfile.NamedTemporaryFile(dir=member.cluster.directory, buffering=0) as body:
            body.write(len(grant).to_bytes(5, "big") + grant)
            subprocess.run(["h2load", f"-n{count - 1}", "-m100", "-d", body.name, "-H", "content-type: application/grpc", "-H", "te: trailers",
                            f"http://{member.address}/etcdserverpb.Lease/LeaseGrant"], check=True, stdout=subprocess.DEVNULL)
    return step


def users(name_bytes):
    def step(member, number):
        name = NAME + noise(name_bytes, number)
        if number % 4:
            member.call("Auth/UserAdd", pb.AuthUserAddRequest(name=name, password="secret"))
        else:
            member.call("Auth/RoleAdd", pb.AuthRoleAddRequest(name=name))
    return step


def holders(role):
    def step(member, number):
        member.call("Auth/UserAdd", pb.AuthUserAddRequest(name=f"{NAME}{number}", password="secret"))
        member.call("Auth/UserGrantRole", pb.AuthUserGrantRoleRequest(user=f"{NAME}{number}", role=role))
    return step


def permissions(role, key_bytes):
    return lambda member, number: member.call("Auth/RoleGrantPermission", pb.AuthRoleGrantPermissionRequest(name=role, perm={"key": noise(key_bytes, number).encode()}))


def pour(members, flood, steps):
    """Runs a client at each entry of members, until it is refused or no step is left. Returns the number of accepted steps, and the refusals."""
    left, accepted = itertools.islice(numbers, steps), []

    def client(member):
        try:
            for number in left:
                flood(member, number)
                accepted.append(number)
        except Full as refusal:
            return str(refusal)
        return None

    with concurrent.futures.ThreadPoolExecutor(len(members)) as clients:
        refusals = set(clients.map(client, members)) - {None}
    say(f"{len(accepted)} steps were accepted. {' | '.join(refusals)}")
    return len(accepted), refusals

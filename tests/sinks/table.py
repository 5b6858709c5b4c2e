"""How each optional sink hangs, fails and fills. The gate demands these three rows for each sink in src/Tenet.Foundation/Guests/Sink.cs.

A row is a generator for one member. Up to its first `yield` it sets the sink up, before the member starts. After that it breaks the sink, and yields the
finding that `status` must then show for the member: its code, and a part of its text.
"""
import os
import socket
import struct

from host import ROOT, sh, until
from others import Collector, NameServer, Pipe, Systemd, fill, hold_up_writers, small_volume

ROWS = {}


def row(sink, trouble):
    return lambda run: ROWS.setdefault((sink, trouble), run)


def failing(work):
    return "sink-failing", f"It cannot {work}"


def log_to(member, output):
    """Standard output stays healthy, and must go on getting lines."""
    member.flags += ["--log-level=debug", f"--log-outputs={output},stdout"]


def piped_log(member):
    pipe = Pipe(f"{member.volume}/errors")
    member.errors = pipe.writer
    log_to(member, "stderr")
    return pipe


@row("log", "hangs")
def _(member):
    pipe = piped_log(member)
    yield
    pipe.hang()
    yield failing("write its log (stderr)")


@row("log", "fails")
def _(member):
    pipe = piped_log(member)
    yield
    pipe.close()
    yield failing("write its log (stderr)")


@row("log", "fills")
def _(member):
    volume = small_volume(f"{member.volume}/logs")
    log_to(member, f"{volume}/log")
    yield
    fill(volume)
    yield failing(f"write its log ({volume}/log): No space left")


def piped_audit(member):
    member.flags.append(f"--audit-log={member.volume}/audit")
    return Pipe(f"{member.volume}/audit")


@row("audit", "hangs")
def _(member):
    pipe = piped_audit(member)
    yield
    pipe.hang()
    yield "audit-log-blocked", ""


@row("audit", "fails")
def _(member):
    pipe = piped_audit(member)
    yield
    pipe.close()
    yield "audit-log-blocked", ""


@row("audit", "fills")
def _(member):
    volume = small_volume(f"{member.volume}/audits")
    member.flags.append(f"--audit-log={volume}/audit")
    yield
    fill(volume)
    yield "audit-log-blocked", ""


def traces(member, mood):
    collector = Collector(member.router)
    member.flags += ["--enable-distributed-tracing", f"--distributed-tracing-address={collector.address}", "--distributed-tracing-sampling-rate=1000000"]
    yield
    collector.mood = mood
    yield failing("send traces")


@row("traces", "hangs")
def _(member):
    return traces(member, "silent")


@row("traces", "fails")
def _(member):
    return traces(member, "closes")


@row("traces", "fills")
def _(member):
    return traces(member, "exhausted")


def scrapers(member, count, reset=False):
    """They ask for more than a connection holds, and read nothing. The member loses nothing by that, so there is no finding."""
    yield
    callers = [socket.socket() for _ in range(count)]
    for caller in callers:
        caller.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        caller.connect((member.ip, 2381))
        caller.sendall(f"GET /metrics HTTP/1.1\r\nHost: {member.ip}\r\n\r\n".encode() * 20)
        if reset:
            caller.recv(1)
            caller.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            caller.close()
    yield None


@row("metrics", "hangs")
def _(member):
    return scrapers(member, 1)


@row("metrics", "fails")
def _(member):
    return scrapers(member, 5, reset=True)


@row("metrics", "fills")
def _(member):
    return scrapers(member, 50)


def journal_of(member):
    journal = f"{member.directory}/member/journal"
    until("the journal is written", lambda: os.path.exists(journal))
    return journal


def cover_journal(member, source):
    """A failed write is followed by a new file, so its draft is covered too."""
    journal = journal_of(member)
    sh(f"touch {journal}.tmp; mount --bind {source} {journal}.tmp; mount --bind {source} {journal}")


@row("journal", "hangs")
def _(member):
    yield
    hold_up_writers(journal_of(member))
    yield failing("write its journal")


@row("journal", "fails")
def _(member):
    """The runtime has no IOException for a file that cannot seek."""
    os.mkfifo(f"{member.volume}/unfit")
    yield
    cover_journal(member, f"{member.volume}/unfit")
    yield "task-failing", "save the times"


@row("journal", "fills")
def _(member):
    volume = small_volume(f"{member.volume}/full")
    sh(f"touch {volume}/file")
    fill(volume)
    yield
    cover_journal(member, f"{volume}/file")
    yield "task-failing", "save the times"


def archive_in_directory(member, damage):
    """The members share it, and only the leader writes there."""
    volume = f"{ROOT}/archive"
    if not os.path.exists(volume):
        small_volume(volume, "32m")
    member.flags += [f"--backup-url=file://{volume}", "--backup-interval=1s"]
    yield
    if member.leads():
        until("the archive is written", lambda: any(files for _, _, files in os.walk(volume)))
        damage(volume)
    yield ("archive-failing", "") if member.leads() else None


@row("archive", "hangs")
def _(member):
    """The store accepts connections, and never answers."""
    store = socket.create_server((member.router, 9000))
    member.flags += [f"--backup-url=s3://bucket/a?endpoint=http://{member.lab.members[0].router}:9000", "--backup-interval=1s"]
    member.variables |= {"AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true"}
    with store:
        yield
        yield ("archive-failing", "") if member.leads() else None


@row("archive", "fails")
def _(member):
    return archive_in_directory(member, lambda volume: until("it is read-only", lambda: os.system(f"mount -o remount,ro {volume}") == 0))


@row("archive", "fills")
def _(member):
    return archive_in_directory(member, fill)


def notifications(member, damage):
    systemd = Systemd(f"{member.volume}/notify")
    member.variables |= {"NOTIFY_SOCKET": systemd.path, "WATCHDOG_USEC": "800000"}
    yield
    until("the watchdog is fed", lambda: b"WATCHDOG=1" in systemd.heard)
    damage(systemd)
    yield failing("notify systemd")


@row("systemd", "hangs")
def _(member):
    return notifications(member, Systemd.hang)


@row("systemd", "fails")
def _(member):
    return notifications(member, lambda systemd: os.unlink(systemd.path))


@row("systemd", "fills")
def _(member):
    return notifications(member, Systemd.fill)


def names(member, mood):
    """Only a follower is sure to need a lookup: it opens connections to forward renewals."""
    server = NameServer.of(member.lab)
    member.flags.append(f"--listen-peer-urls={member.peer_url}")
    member.peer_url = f"http://{member}.lab.test:2380"
    yield
    server.moods[member.ip] = mood
    yield None if member.leads() else failing("look up its peers")


@row("names", "hangs")
def _(member):
    return names(member, "silent")


@row("names", "fails")
def _(member):
    return names(member, "fails")


@row("names", "fills")
def _(member):
    return names(member, "refuses")

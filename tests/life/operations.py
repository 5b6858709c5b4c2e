"""The manual's operations, as an operator does them. Each says what it does, and keeps the model in step."""
import datetime
import itertools
import json
import pathlib
import re
import signal
import time

from clients import Application, Files
from host import PROGRAMS, ROOT, Failed, attempt, throughout
from hosts import CLIENT_PORT, DISK, PEER_PORT, Machine, eventually, say, tree
from model import AUDIT_LOG, Fork

OPERATIONS = []
VOTERS_MAX = 4
# Longer than an election takes, also for a leader that first has to notice the loss of its quorum.
LEADERLESS_SECONDS = 10


def operation(weight, when=lambda cluster: True):
    def register(method):
        OPERATIONS.append((method, weight, when))
        return method
    return register


def did(kind, detail):
    """run.sh counts these lines."""
    say(f"  + {kind}: {detail}")


def outlast_election(since):
    time.sleep(max(0, since + LEADERLESS_SECONDS - time.time()))


class Operator:
    """No draw depends on timing, so a seed always gives the same steps."""

    def __init__(self, cluster, dice, interruptions):
        self.cluster, self.network, self.application = cluster, cluster.network, cluster.application
        self.dice, self.interruptions, self.numbers = dice, interruptions, itertools.count()

    def chance(self, share=0.5):
        return self.dice.random() < share

    def voter(self):
        return self.dice.choice(self.cluster.voters)

    def shuffled(self, machines):
        return self.dice.sample(machines, len(machines))

    def launch(self, machine, *command):
        if self.chance(self.interruptions):
            seconds = 0.02 * 100 ** self.dice.random()
            did(f"kill -9 of tenet {command[0]}", f"on {machine} after {seconds:.2f} s")
            machine.start(*command)
            time.sleep(seconds)
            self.cluster.crash(machine)
        machine.start(*command)

    def set_up(self, machine, *command):
        self.launch(machine, *command)
        machine.await_setup()
        # The interruption came after the restore was complete.
        if not machine.runs and "'tenet init' alone starts it" in machine.output:
            machine.start("init")
            machine.await_setup()
        machine.require_running()

    def ctl(self, machine, *command, done=None):
        """`done` is how the command may refuse if its interrupted run has had its effect."""
        is_repeated = self.chance(self.interruptions)
        if is_repeated:
            seconds = 0.02 * 10 ** self.dice.random()
            did("kill -9 of tenetctl", f"{' '.join(command[:2])} after {seconds:.2f} s")
            machine.run("tenetctl", *command, seconds=seconds)
        try:
            return machine.ctl(*command)
        except Failed as problem:
            if is_repeated and done and done in str(problem):
                return str(problem)
            raise

    def token(self):
        machine = self.voter()
        return re.search(r"tenet1\.[^\s']+", self.cluster.expect("a token is made", machine.ctl, "token", "create"))[0]

    def snapshot(self):
        """Returns the time before which it has every write, and its flag."""
        path, machine = f"{ROOT}/snapshot-{next(self.numbers)}.db", self.voter()
        key = self.cluster.expect("a write succeeds", self.application.write, machine)
        machine.ctl("snapshot", "save", path)
        return self.application.acknowledged[key], f"--snapshot={path}"

    def move_data_away(self, machine):
        member = machine.disk / "tenet/data/member"
        if member.exists():
            member.rename(member.with_name(f"before-{next(self.numbers)}"))

    def found(self, voters, has_archive, has_audit_log, has_standby, pause):
        first = Machine(self.network)
        did("init", first)
        flags = [self.cluster.new_archive()] if has_archive else []
        self.set_up(first, "init", "--backup-interval=1s", *flags, *[f"--audit-log={DISK}/{AUDIT_LOG}"] * has_audit_log)
        self.cluster.keys, self.cluster.has_audit_log = (first.pki / "backup.keys").read_text(), has_audit_log
        self.cluster.begin(first)
        self.issue(Application.USER)
        self.issue("anna")
        self.application.start(pause)
        for _ in range(voters - 1):
            self.join()
        if has_standby:
            self.join_standby()

    # Machines

    @operation(3, lambda cluster: len(cluster.voters) < VOTERS_MAX)
    def join(self):
        self.admit(Machine(self.network), "join")

    @operation(5, lambda cluster: not cluster.standby)
    def join_standby(self):
        self.admit(Machine(self.network), "join as standby", "--standby")

    def admit(self, machine, kind, *flags):
        did(kind, f"{machine} at {machine.ip}")
        token = machine.token = self.token()
        self.set_up(machine, "join", token, *flags)
        machine.is_set_as_standby |= "--standby" in flags
        if machine.is_set_as_standby:
            self.cluster.standby = machine
        else:
            self.cluster.voters.append(machine)
        if self.cluster.has_audit_log:
            self.cluster.expect("the join is in an audit log", lambda: token.split(".")[1] in str(self.cluster.audited()))

    @operation(3, lambda cluster: len(cluster.members) > 1)
    def remove(self, machine=None):
        cluster = self.cluster
        machine = machine or (cluster.standby if len(cluster.voters) == 1 else self.dice.choice(cluster.members))
        is_off = (len(cluster.voters) > 2 or machine is cluster.standby) and self.chance(0.4)
        did("remove, while off" if is_off else "remove", machine)
        member_id, = [f"{member['ID']:x}" for member in cluster.listed()["members"] if member["name"] == machine.name]
        cluster.drop(machine)
        if is_off:
            cluster.crash(machine)
            for voter in cluster.voters:
                cluster.expect("the others go on", self.application.write, voter)
        with cluster.ending(Files.all_of(machine), "removed"):
            self.ctl(self.voter(), "member", "remove", member_id, done="member not found")
        if is_off:
            machine.start()
        machine.await_exit(0, "removed")
        cluster.former.append(machine)

    @operation(6, lambda cluster: cluster.former and len(cluster.voters) < VOTERS_MAX)
    def way_back(self):
        cluster = self.cluster
        for machine in self.shuffled(cluster.former)[:max(1, 3 - len(cluster.voters))]:
            self.join_again(machine)
        for machine in [voter for voter in cluster.voters if voter.is_set_as_standby]:
            if len(cluster.voters) > 2 and not cluster.standby:
                self.remove(machine)
                self.join_again(machine)

    def join_again(self, machine):
        self.cluster.former.remove(machine)
        has_no_place = machine.is_set_as_standby and self.cluster.standby
        if has_no_place or self.chance(0.3):
            machine.succeed("tenet", "reset", "--yes")
            machine.is_set_as_standby = False
            self.admit(machine, "way back, by reset")
        else:
            self.move_data_away(machine)
            self.admit(machine, "way back, as standby" if machine.is_set_as_standby else "way back")

    def repeated_command(self, machine):
        return ["join", machine.token] if machine.token and self.chance() else ["init"]

    @operation(3)
    def move(self, machine=None):
        machine = machine or self.dice.choice(self.cluster.members)
        with self.application.paused:
            machine.end(self.dice.choice([signal.SIGTERM, signal.SIGKILL]))
        machine.renumber()
        did("move", f"{machine} to {machine.ip}")
        others = [voter for voter in self.cluster.voters if voter is not machine and voter.programs == PROGRAMS]
        if len(others) > 1 and self.chance(0.4):
            did("boot at a new address, untold", machine)
            machine.start()
            self.cluster.expect("status names the command", lambda: f"tenet init --host {machine.ip}`" in others[0].run("tenetctl", "status", "-w", "json")[1])
            with self.application.paused:
                machine.end()
        self.set_up(machine, *self.repeated_command(machine), f"--host={machine.ip}")

    @operation(1)
    def migrate(self):
        """The machine moves as a copy of its disk, and somebody boots the old one again."""
        machine, old = self.dice.choice(self.cluster.members), Machine(self.network)
        number = machine.number
        self.cluster.crash(machine)
        off_since = time.time()
        old.copy_disk_of(machine)
        self.move(machine)
        self.cluster.check()
        did("boot the old disk of a moved machine", f"{machine} as {old}")
        old.renumber(number)
        outlast_election(off_since)
        self.await_clone(old)
        old.scrap()

    @operation(2, lambda cluster: len(cluster.members) > 1)
    def renumber(self):
        first, *others = machines = self.shuffled(self.cluster.members)
        self.cluster.crash(*machines)
        for machine in machines:
            machine.renumber()
        did("move all", ", ".join(f"{machine} to {machine.ip}" for machine in machines))
        self.launch(first, "init", f"--host={first.ip}")
        for machine in others:
            self.launch(machine, "init", f"--host={machine.ip}", f"--peer={first.address(PEER_PORT)}")
        for machine in machines:
            machine.await_setup()

    @operation(3)
    def clone(self):
        original, clone, claims_move = self.dice.choice(self.cluster.members), Machine(self.network), self.chance(0.3)
        if claims_move and len(self.cluster.members) == 1:
            self.clone_that_serves(original, clone)
            return
        did("clone, with init --host" if claims_move else "clone", f"{original} as {clone} at {clone.ip}")
        clone.copy_disk_of(original)
        self.await_clone(clone, *["init", f"--host={clone.ip}"] * claims_move)
        machine = self.voter()
        self.cluster.expect("status names the clone's address", lambda: re.search(rf"{re.escape(clone.ip)}\b", machine.run("tenetctl", "status")[1]))
        clone.scrap()

    def clone_that_serves(self, original, clone):
        """The clone of an only member has a quorum, and records its move before the two meet."""
        did("clone of the only member, unplugged", f"{original} as {clone}")
        self.network.cut_off(clone)
        clone.copy_disk_of(original)
        clone.start("init", f"--host={clone.ip}", "--backup-url", "")
        clone.await_setup()
        self.application.write_elsewhere(clone)
        clone.plug()
        self.go_on_beside([clone])
        clone.scrap()

    def await_clone(self, clone, *command):
        """It is judged anew at each start."""
        for arguments in command, ():
            clone.start(*arguments)
            self.await_stop([clone], may_serve=False)
            clone.await_exit(1)
            assert "is a clone of the member" in clone.output, clone.last_words

    @operation(1)
    def power_cut(self):
        did("power cut", self.cluster.members)
        self.cluster.crash(*self.cluster.members)
        for machine in self.shuffled(self.cluster.members):
            machine.start()

    @operation(2, lambda cluster: not cluster.archive)
    def add_archive(self):
        did("add an archive", self.cluster.new_archive())
        for machine in self.shuffled(self.cluster.members):
            machine.end()
            self.set_up(machine, *self.repeated_command(machine), self.cluster.backup_url)

    # Refusals

    def refuse(self, machine, *command):
        """The machine does not run. Production goes on writing its own part of the archive."""
        def files():
            share = self.network.file_server
            return tree(machine.disk), sorted(path for path in share.glob("*/*") if path.name not in self.cluster.ids and "successor" not in path.name), set(share.glob("*/*/*/*.aside"))
        before = files()
        code, output = machine.run("tenet", *command)
        assert code > 0, f"{machine} does not refuse {command}: {output}"
        after = files()
        changed = {path for path, _ in before[0].items() ^ after[0].items()}
        assert before == after, f"the refused {command} has changed {changed or (before[1:], after[1:])}: {output}"

    @operation(4)
    def refused_commands(self):
        cluster, state = self.cluster, self.dice.choice(["new", "stopped", "empty"])
        machine = Machine(self.network) if state == "new" else self.dice.choice(cluster.members)
        did(f"refused commands on a machine that is {state}", machine)
        (_, snapshot), token = self.snapshot(), self.token()
        whole, damaged = pathlib.Path(snapshot.split("=")[1]).read_bytes(), pathlib.Path(ROOT, f"damaged-{next(self.numbers)}.db")
        damaged.write_bytes(self.dice.choice([whole[:-4096], whole[:12300] + b"XXXX" + whole[12304:]]))
        keys, wrong_token = cluster.kept_keys(machine), re.sub(r"(?<=tenet1\.)\w+", "0" * 8, token)
        commands = [["init", f"--snapshot={damaged}", keys], ["init", f"--snapshot={damaged}", "--copy"], ["give-up"],
                    ["init", "--memory-limit=much"], ["init", "--backup-url=file:///nowhere/archive", "--no-start"]]
        if state != "stopped" or not machine.is_set_as_standby or machine is cluster.standby:
            commands += [["take-over"]]
        if state != "stopped":
            commands += [["join", wrong_token, "--timeout=1s"]]
        # The cluster is seen to serve, or the machine has data.
        if state != "empty" or len(cluster.voters) > 1:
            commands += [["init", snapshot, keys]] + [["init", "--restore=latest", cluster.backup_url, keys] for _ in range(bool(cluster.archive))]
        with self.application.paused:
            machine.end()
        data = machine.disk / "tenet/data/member"
        if state == "empty":
            data.rename(data.with_name("aside"))
        for command in self.dice.sample(commands, 5):
            self.refuse(machine, *command)
        if state == "empty":
            data.with_name("aside").rename(data)
        machine.scrap() if state == "new" else machine.start()

    # Credentials

    @operation(2)
    def issue(self, user=None, machine=None):
        """A user's directory stays, so the command finds the earlier key there."""
        user, machine = user or self.dice.choice(["anna", "bert", "root"]), machine or self.voter()
        did("issue", f"{user} on {machine}")
        directory = pathlib.Path(ROOT, f"files-of-{user}")
        output = self.ctl(machine, "user", "issue", user, f"--output={directory}", *[f"--prefix=/{user}/"] * (user != "root"))
        endpoints = set(re.search(r"endpoints: +(\S+)", output)[1].split(","))
        assert endpoints == {f"https://{voter.address(CLIENT_PORT)}" for voter in self.cluster.voters}, f"these are not the voters: {endpoints}"
        files = Files(user, directory / "tls.crt", directory / "tls.key")
        for voter in self.cluster.voters:
            eventually("the new files can write", lambda: files.put(voter, f"/{user}/greeting"), 15)
        self.cluster.valid.append(files)

    def holder(self, *users):
        user = self.dice.choice(users)
        if user not in self.cluster.users:
            self.issue(user)
        return user

    @operation(4)
    def revoke(self, user=None):
        user = user or self.holder("anna", "bert", "root")
        did("revoke root" if user == "root" else "revoke", user)
        of_machines = [Files.root_of(member) for member in self.cluster.members if user == "root"]
        with self.cluster.ending(self.cluster.files_of(user) + of_machines, "revoked"):
            self.ctl(self.voter(), "user", "revoke", user)
        if self.chance():
            self.issue(user)

    @operation(2)
    def delete(self, user=None):
        user = user or self.holder("anna", "bert")
        did("delete and make again", user)
        with self.cluster.ending(self.cluster.files_of(user), "deleted"):
            self.ctl(self.voter(), "user", "delete", user, done="user name not found")
        self.issue(user)

    @operation(3)
    def new_ca(self):
        cluster = self.cluster
        old_files = cluster.valid + Files.all_of(*cluster.members)
        self.rotate()
        self.retire(old_files)

    def rotate(self):
        cluster, machine = self.cluster, self.voter()
        did("new CA", f"on {machine}")
        if self.chance(self.interruptions):
            victim, seconds = self.dice.choice(cluster.members), 0.1 + 3 * self.dice.random()
            did("kill -9 of a member in a change of the CA", f"{victim} after {seconds:.2f} s")
            machine.run("tenetctl", "ca", "rotate", seconds=seconds)
            cluster.crash(victim)
            victim.start()
            cluster.check()

        def old_ca():
            return json.loads(cluster.expect("the CAs are shown", machine.ctl, "ca", "status", "-w", "json")).get("old")
        if not old_ca():
            machine.ctl("ca", "rotate")
        cluster.expect("all members have the new CA", lambda: not old_ca()["members"])
        cluster.check()

    def retire(self, old_files, machine=None):
        cluster = self.cluster
        for user in cluster.users:
            self.issue(user, machine)
        self.ctl(self.voter(), "ca", "retire")
        cluster.withdraw(old_files, "old CA")
        for files, member in itertools.product(old_files, cluster.members):
            eventually(f"{member} refuses {files}", lambda: files.are_refused(member), 15)

    # Drills

    @operation(4)
    def drill(self):
        cluster, copy = self.cluster, Machine(self.network)
        if cluster.archive and self.chance(0.6):
            did("drill with --copy, from the archive", copy)
            moment, source = self.archived(copy)
        else:
            did("drill with --copy, from a snapshot", copy)
            moment, *source = self.snapshot()
        self.set_up(copy, "init", "--copy", *source)
        self.application.require_data(copy, moment)
        assert (copy.pki / "backup.keys").read_text() != cluster.keys, "the copy has production's key"
        directory = pathlib.Path(ROOT, f"files-of-{copy}")
        copy.ctl("user", "issue", Application.USER, f"--output={directory}")
        own_files = [Files(Application.USER, directory / "tls.crt", directory / "tls.key"), *Files.all_of(copy)]
        assert all(files.open(copy) for files in own_files)
        cluster.withdraw(own_files, "of a copy")
        for files in Files.all_of(self.voter()):
            files.trust_anybody()
            assert files.are_refused(copy), f"production's {files} works at the copy"
        throughout("the copy serves beside production", lambda: self.application.write_elsewhere(copy), 5)
        copy.scrap()

    @operation(2)
    def careless_drill(self):
        stray = Machine(self.network)
        did("drill without --copy, unplugged", stray)
        self.network.cut_off(stray)
        moment, source = self.snapshot()
        self.set_up(stray, "init", source, self.cluster.kept_keys(stray))
        self.application.require_data(stray, moment)
        self.application.write_elsewhere(stray)
        self.leave("a drill", [stray], stops=False)

    # Disasters

    def archived(self, machine):
        """Returns the time before which the archive has every write, and the flags that restore it. After two clusters have written, the manual asks for a point."""
        moment, point = self.cluster.archived_point()
        return moment, [f"--restore={point if self.cluster.has_forked_archive else 'latest'}", self.cluster.backup_url, self.cluster.kept_keys(machine)]

    def lose(self, machines, how):
        """They are `off`, `cut off` together with their quorum, or `scattered` without one."""
        voters = self.cluster.voters
        islands = self.islands(machines) if how == "scattered" else [machines]
        with self.application.paused:
            self.cluster.voters, self.cluster.standby = [], None
        self.cluster.withdraw(Files.all_of(*machines), "replaced")
        if how == "off":
            self.cluster.crash(*machines)
        for group in islands:
            self.network.cut_off(*group)
        if how == "cut off":
            eventually("the old site goes on serving", lambda: self.application.write_elsewhere(voters[0]))
        if how == "scattered":
            for voter in voters:
                eventually(f"{voter} has no leader", lambda: "no leader" in voter.run("tenetctl", "endpoint", "status")[1])

    def islands(self, machines):
        """Each voter is alone, except that the standby still reaches its last leader."""
        def leads(voter):
            status = json.loads(voter.ctl("endpoint", "status", "-w", "json"))[0]["Status"]
            return status.get("leader") == status["header"]["member_id"]
        voters = self.cluster.voters
        leader = eventually("there is a leader", lambda: next(filter(leads, voters), None))
        return [[voter] for voter in voters if voter is not leader] + [[leader, *set(machines) - set(voters)]]

    @operation(4)
    def restore(self):
        cluster, old, first = self.cluster, self.shuffled(self.cluster.members), Machine(self.network)
        from_archive, on_old_addresses = bool(cluster.archive) and self.chance(0.75), self.chance(0.4)
        how, voters = self.dice.choice(["off", "cut off"] + ["scattered"] * (len(cluster.voters) > 1)), set(cluster.voters)
        did(f"restore from {'the archive' if from_archive else 'a snapshot'} on {'old' if on_old_addresses else 'new'} addresses", f"{first}, with {old} {how}")
        if from_archive:
            moment, source = self.archived(first)
        else:
            moment, *source = *self.snapshot(), cluster.kept_keys(first), *([cluster.new_archive()] if cluster.archive else [])
        self.lose(old, how)
        self.application.may_lose_after(moment)
        machines = [first, *(Machine(self.network) for _ in range(self.dice.randrange(3)))]
        for machine in machines[:len(old)] if on_old_addresses else []:
            old[-1].scrap()
            machine.renumber(old.pop().number)
        self.set_up(first, "init", *source)
        cluster.begin(first)
        for machine in machines[1:]:
            self.admit(machine, "join")
        if old:
            serves = how == "cut off" and 2 * len(voters & set(old)) > len(voters)
            self.leave(f"machines that were {how} at a restore", old, stops=from_archive or not serves)

    @operation(2, lambda cluster: cluster.archive and not any(voter.is_set_as_standby for voter in cluster.voters))
    def restore_in_place(self):
        """Takes a write back. A revocation after that moment must stay."""
        cluster, user = self.cluster, self.holder("anna", "bert")
        first, *others = machines = self.shuffled(cluster.voters) + cluster.members[len(cluster.voters):]
        did("restore on the same machines", f"{first}, after {user} was revoked")
        moment, point = cluster.archived_point()
        with cluster.ending(cluster.files_of(user), "revoked before a restore"):
            first.ctl("user", "revoke", user)
        self.application.write_elsewhere(first)
        with self.application.paused:
            cluster.voters, cluster.standby = [], None
        for machine in machines:
            machine.end()
            self.move_data_away(machine)
        self.application.may_lose_after(moment)
        cluster.withdraw(Files.all_of(*others), "before a new join")
        self.set_up(first, "init", f"--restore={point}")
        cluster.begin(first)
        for machine in self.shuffled(others):
            self.admit(machine, "join after a restore")

    @operation(7, lambda cluster: cluster.standby)
    def take_over(self):
        cluster, standby, old = self.cluster, self.cluster.standby, self.cluster.voters
        how = self.dice.choice(["off", "cut off", "cut off", "scattered" if len(old) > 1 else "off"])
        did(f"take-over, main site {how}", f"{standby} from {old}")
        self.await_standby()
        lost_at = time.time()
        self.lose(old, how)
        standby.end()
        self.set_up(standby, "take-over")
        promised = datetime.datetime.fromisoformat(re.findall(r"every write .*?before (\S+Z)", standby.log.read_text())[-1]).timestamp()
        assert promised > lost_at - 15, f"the standby was {lost_at - promised:.0f} s behind"
        self.application.may_lose_after(promised)
        cluster.begin(standby)
        self.leave(f"machines that were {how} at a take-over", old, stops=True)

    def await_standby(self):
        """It refuses to take over while the main site answers."""
        standby = self.cluster.standby
        self.cluster.expect("take-over is refused beside a quorum", lambda: "a quorum of the cluster answers" in standby.run("tenet", "take-over")[1])

    @operation(2, lambda cluster: cluster.standby)
    def cloned_take_over(self):
        self.await_standby()
        self.leave("a clone that has taken over", [self.rehearse("unplugged", self.cluster.standby)], stops=False)

    @operation(2, lambda cluster: cluster.standby)
    def cloned_take_over_without_standby(self):
        """For all that production can know, its standby has taken over."""
        cluster, standby, voters = self.cluster, self.cluster.standby, self.cluster.voters
        self.await_standby()
        cluster.crash(standby)
        cluster.standby = None
        clone = self.rehearse("while that is off", standby)
        with self.application.paused:
            clone.plug()
            for voter in voters:
                voter.await_exit(1, "superseded")
            self.overrule(voters)
        standby.start()
        cluster.standby = standby
        self.go_on_beside([clone])
        clone.scrap()

    def rehearse(self, how, standby):
        """A cloned VM has the standby's IP address until somebody changes it."""
        clone = Machine(self.network)
        did(f"take-over by a clone of the standby, {how}", clone)
        self.network.cut_off(clone)
        clone.copy_disk_of(standby)
        clone.succeed("tenet", "init", "--backup-url", "", "--no-start")
        clone.succeed("tenet", "take-over", "--no-start")
        self.set_up(clone, "init", f"--host={clone.ip}")
        self.application.write_elsewhere(clone)
        return clone

    # Two clusters

    @operation(1)
    def give_up_by_mistake(self):
        members = self.cluster.members
        with self.application.paused:
            self.give_up(members)
            self.overrule(members)

    def give_up(self, machines):
        first = self.dice.choice(machines)
        did("give up", f"{machines} on {first}")
        first.succeed("tenet", "give-up", "--yes")
        for machine in machines:
            machine.await_exit(1, "superseded")

    def overrule(self, machines):
        first, *others = self.shuffled(machines)
        did("overrule", f"{machines} on {first}")
        first.start("overrule")
        eventually(f"{first} answers its peers", lambda: first.require_running() or "serving peer traffic" in first.output)
        for machine in others:
            machine.start()
        first.await_setup()

    def leave(self, kind, machines, stops):
        """They return now, or after other operations. `stops` says whether one of the manual's three cases will hold."""
        fork = Fork(kind, machines, stops, {member.ip for member in self.cluster.members}, time.time())
        self.cluster.forks.append(fork)
        if self.chance():
            self.cluster.check()
            self.come_back(fork)

    @operation(6, lambda cluster: cluster.forks)
    def come_back(self, fork=None):
        cluster = self.cluster
        fork = fork or self.dice.choice(cluster.forks)
        cluster.forks.remove(fork)
        machines, were_off, is_replaced = self.shuffled(fork.machines), not fork.machines[0].runs, fork.kind.startswith("machines")
        if not is_replaced and fork.addresses.isdisjoint(member.ip for member in cluster.members):
            say(f"  {machines} and production know no address of each other")
        elif fork.stops:
            self.return_and_stop(fork, machines, were_off)
        else:
            did(f"return of {fork.kind}, which go on", machines)
            for machine in machines:
                machine.plug()
            self.go_on_beside(machines)
        if is_replaced:
            cluster.has_forked_archive |= not were_off
            cluster.former += machines
        else:
            machines[0].scrap()

    def return_and_stop(self, fork, machines, were_off):
        # Scattered machines that return together may elect a leader before they hear anything. Then only a take-over or the archive stops them.
        restarts, one_by_one = self.chance(0.3) or were_off, self.chance() or fork.kind.endswith("scattered at a restore")
        did(f"return of {fork.kind}, {'restarted' if restarts else 'running'}{', one by one' * one_by_one}", machines)
        if restarts:
            self.cluster.crash(*machines)
        if not fork.kind.endswith("take-over"):
            outlast_election(fork.parted_at)
        for group in [[machine] for machine in machines] if one_by_one else [machines]:
            for machine in group:
                machine.plug()
                if restarts:
                    machine.start()
            self.await_stop(group, may_serve=not were_off and len(group) == len(machines))

        # The verdict is stored, so it holds without production too.
        self.network.cut_off(*machines)
        for machine in machines:
            machine.await_exit(1, "superseded")
            machine.start()
        for machine in machines:
            machine.await_exit(1, "superseded")
            machine.plug()

    def await_stop(self, machines, may_serve):
        def have_stopped():
            running = [machine for machine in machines if machine.runs]
            for machine in [] if may_serve else running:
                assert not attempt(lambda: self.application.write_elsewhere(machine)), f"{machine} has taken a write"
            return not running
        self.cluster.expect(f"{machines} stop", have_stopped, seconds=30)

    def go_on_beside(self, others):
        """Neither cluster stops, also after both were off for long. Then the operator does what the finding says."""
        cluster = self.cluster

        def is_reported(machines):
            return any("second-cluster" in machine.run("tenetctl", "status", "-w", "json")[1] for machine in machines if machine.runs)

        def all_run():
            return all(machine.require_running() is None for machine in cluster.members + others)

        # A cluster that has retired the other's CA cannot verify it.
        cluster.expect("status reports the second cluster", is_reported, [cluster.voters[0], others[0]])
        throughout("both clusters go on", all_run, 5)
        if self.chance():
            did("power cut of two clusters", cluster.members + others)
            cluster.crash(*cluster.members, *others)
            outlast_election(time.time())
            for machine in self.shuffled(cluster.members + others):
                machine.start()
            cluster.check()
            throughout("both clusters go on", all_run, 3)
        self.give_up(others)
        cluster.expect("status forgets it", lambda: not is_reported(cluster.voters[:1]))

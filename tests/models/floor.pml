/* Raft with members that lose data and come back under their old IDs by taking a floor, or without noticing the loss.
   README.md explains the abstractions. check.sh sets the parameters from cases.txt. */

/* Sets of members are bit masks. A leads term 1 at the start. */
#define BIT(n)      (1 << (n))
#define HAS(s, n)   ((s) >> (n) & 1)
#define ALL         (BIT(MEMBERS) - 1)
#define COUNT(s)    (HAS(s, 0) + HAS(s, 1) + HAS(s, 2) + HAS(s, 3) + HAS(s, 4))
#define MAX(a, b)   ((a) > (b) -> (a) : (b))
#define A 1
#define B 2
#define C 4
#define D 8
#define E 16

#define OLD_VOTERS  (ALL & ~ADD & ~LEARNER)
#define NEW_VOTERS  (ALL & ~REMOVE & ~LEARNER)
#define VOTERS(m)   (HAS(applied, m) -> NEW_VOTERS : OLD_VOTERS)
#define MAJORITY(s, voters) (2 * COUNT((s) & (voters)) > COUNT(voters))
#define MEETS_EVERY_MAJORITY(s, voters) (2 * COUNT((s) & (voters)) >= COUNT(voters))    /* n - q + 1 */
#define ACCEPTS(m, sender)  (!(HAS(REMOVE, sender) && HAS(applied | toldOfRemoval, m)))

/* A log is a set of entries, with two bits for each term. The greater number is the more up-to-date log, and a subset is a prefix. */
#define ENTRY(t, n)   BIT(2 * (t) - 2 + (n))
#define OF_TERM(t)    (3 * ENTRY(t, 0))
#define BEFORE(t)     (ENTRY(t, 0) - 1)
#define LAST_TERM(l)  (1 + (l > 3) + (l > 15) + (l > 63))
#define GAPS(l)       (BEFORE(LAST_TERM(l)) & ~l)
#define UP_TO_FIRST(s) ((s) ^ ((s) - 1))

#if MEMBERS > 5 || TERMS > 4
#error "The bit masks have room for five members and four terms."
#endif

/* The other cases keep their states small. */
#if UNNOTICED
#define PEERS MEMBERS
#else
#define PEERS 1
#endif

mtype = { Follower, Candidate, Leader, Mute };

typedef Member {
    mtype role = Follower;
    byte term = 1;          /* It has voted in this term, or counts as having voted. */
    byte entries;
    byte votes, acks[2];    /* Who has SENT a vote, or acknowledged an entry of this term. A loss does not take that back. */
    byte floorLog;          /* 0 once the log has reached it */
    bit trustsOldWitness;
    byte known;             /* the last entry that it knows to be committed */
    byte unheard;           /* the peers that have not connected since its start */
    byte told[PEERS];       /* what each peer knew to be committed when it connected */
    byte overwritten        /* an earlier log, which a rollback can bring back */
};

/* What a member has collected for its floor. Peers move on after they answer. */
typedef Answers {
    byte from, remembering, term, best, oldWitnessTerm;
    bit oldList, newList, witness
};

Member member[MEMBERS];
Answers answers[MEMBERS];
byte change;                /* the entry that changes the membership */
byte applied;               /* who has applied it */
byte toldOfRemoval;         /* who knows from its floor that a member was removed */
bool started, changeCommitted;
byte campaigns, writes, losses;

/* A vote request or an append from before its sender's loss, and the votes that answer it. */
mtype lateRole;
byte lateFrom, lateTerm, lateEntries, lateVotes, lostBefore;

/* The history that the properties and assumptions speak of. */
byte ledTerms = BIT(1);
byte committed;             /* entries that were committed in their own term; each stands for all before it too */
byte skipped;               /* entries that a leader of a later term lacked */
byte leaderAtLoss;          /* the newest leader at the last loss, if it still led */
byte writtenOff;            /* a removed member whose elections and commits no longer count */
byte promised;              /* the last entry that the keeper knew to be committed at the first unnoticed loss */

/* Scratch values within one step. */
hidden byte k, held, sought;

#define self    _pid
#define me      member[self]
#define mine    answers[self]
#define NAME(m) ('A' + m)
#define REMEMBERS(m) (member[m].role != Mute && !member[m].floorLog)

/* ---- Properties. A case that expects a finding looks only for that one. ---- */

#define SAFE        0
#define TWO_LEADERS 1
#define LOST_ENTRY  2
#define BAD_COMMIT  3
#define RECOVERS    4
#define LOST_KEPT   5
#define BLOCKED     6

#define PROMISED(finding) (finding == LOST_KEPT || finding == BLOCKED || finding != RECOVERS && !UNNOTICED)
#define SOUGHT(finding) (EXPECT == finding || EXPECT == SAFE && PROMISED(finding))
#define report(finding, found) sought = SOUGHT(finding) && (found); assert(!sought)

inline recordLog(itsLog) {
    skipped = skipped | GAPS(itsLog);
    report(LOST_ENTRY, committed & skipped)
}

/* The weaker guarantees: a term or an entry no longer counts if no member has a copy. */
inline writeOffHistory() {
    held = 0; skipped = 0; ledTerms = BIT(1);
    for (k : 0 .. MEMBERS - 1) {
        if
        :: !HAS(writtenOff, k) -> held = held | member[k].entries; skipped = skipped | GAPS(member[k].entries)
        :: else
        fi
    }
    for (k : 2 .. TERMS) { ledTerms = ledTerms | (held & OF_TERM(k) -> BIT(k) : 0) }
    committed = committed & held
}

/* ---- The rule for votes: a member that has started hears every voter that is up, and elects no log that lacks what one of them has committed. ---- */

#define TOLD(m, peer)    member[m].told[peer % PEERS]
#define REACHES(m, log)  (log >= TOLD(m, 0) && log >= TOLD(m, 1) && log >= TOLD(m, 2) && log >= TOLD(m, 3) && log >= TOLD(m, 4))
#define MAY_ELECT(log)   (!UNNOTICED || REACHES(self, log) && (!me.unheard || VOTE_AT_ONCE))
#define HAS_MAJORITY     MAJORITY(ALL & ~me.unheard, VOTERS(self))

/* The peer says it only once, so the evidence goes stale. */
inline connect(peer) {
    d_step {
        HAS(me.unheard, peer) ->
        printf("> %c hears that %c has committed entry %d\n", NAME(self), NAME(peer), member[peer].known);
        me.unheard = me.unheard & ~BIT(peer);
        me.told[peer] = (HAS(LEARNER, peer) && !HEED_LEARNERS -> 0 : member[peer].known)
    }
}

/* The peer is down or cut off. With ONE_QUESTION, the keeper only has to be slower than a majority. */
inline disconnect(peer) {
    d_step {
        (HAS(me.unheard, peer) || me.told[peer]) && (!HAS(KEEPER, peer) || KEEPER_LEAVES || ONE_QUESTION && HAS(me.unheard, peer) && HAS_MAJORITY) ->
        printf("> %c goes on without %c\n", NAME(self), NAME(peer));
        me.unheard = me.unheard & ~BIT(peer); me.told[peer] = 0
    }
}

/* A start ends the member's connections, and what they have told. */
inline startUnaware() {
    me.role = Follower; me.known = me.known & me.entries; me.unheard = HEARD & ~BIT(self);
    for (k : 0 .. MEMBERS - 1) {
        me.told[k] = 0;
        member[k].told[self] = (KEEP_EVIDENCE -> member[k].told[self] : 0);
        promised = (HAS(KEEPER, k) && losses == 1 -> member[k].known : promised)
    }
}

/* No member may object to the voter with the best log. */
inline watchBlocking() {
    d_step {
        held = 0;
        for (k : 0 .. MEMBERS - 1) { held = (HAS(LEARNER, k) -> held : MAX(held, member[k].entries)) }
        report(BLOCKED, !REACHES(self, held))
    }
}

/* ---- Raft ---- */

inline become(newRole, itsTerm) {
    me.term = itsTerm; me.role = newRole; me.votes = 0; me.acks[0] = 0; me.acks[1] = 0
}

inline campaign(itsTerm) {
    d_step {
        itsTerm <= TERMS && itsTerm > me.term && campaigns < CAMPAIGNS && HAS(VOTERS(self) & CANDIDATES, self) && REMEMBERS(self) &&
        (MAY_ELECT(me.entries) || VOTE_FOR_ITSELF) ->
        printf("> %c campaigns in term %d\n", NAME(self), itsTerm);
        campaigns++; become(Candidate, itsTerm); me.votes = BIT(self)
    }
}

#define HEARS(sender) (sender != self && me.role != Mute && ACCEPTS(self, sender) && HAS(VOTERS(sender) | OLD_VOTERS | LEARNER, self))

inline vote(sender, itsRole, itsTerm, itsLog, ballot) {
    d_step {
        itsRole == Candidate && itsTerm > me.term && HEARS(sender) && itsLog >= me.entries && MAY_ELECT(itsLog) &&
        (itsLog >= me.floorLog || me.trustsOldWitness && HAS(OLD_WITNESS, sender)) ->
        printf("> %c votes for %c in term %d\n", NAME(self), NAME(sender), itsTerm);
        become(Follower, itsTerm); ballot = ballot | BIT(self)
    }
}

/* A member that has forgotten a campaign can repeat its term, and then counts the votes for both. */
#define MY_VOTES (me.votes | (LATE && lateFrom == self && lateTerm == me.term -> lateVotes : 0))

inline win() {
    d_step {
        me.role == Candidate && MAJORITY(MY_VOTES, VOTERS(self)) ->
        printf("> %c wins term %d\n", NAME(self), me.term);
        report(LOST_KEPT, promised & ~me.entries && me.term >= LAST_TERM(promised));
        become(Leader, me.term); me.entries = me.entries | ENTRY(me.term, 0); me.acks[0] = BIT(self);
        if
        :: HAS(writtenOff, self)
        :: else -> report(TWO_LEADERS, HAS(ledTerms, me.term)); ledTerms = ledTerms | BIT(me.term); recordLog(me.entries)
        fi
    }
}

inline propose(isChange) {
    d_step {
        me.role == Leader && !(me.entries & ENTRY(me.term, 1)) && (isChange -> ADD + REMOVE && !change : writes < WRITES) ->
        k = (me.entries & ENTRY(me.term, 0) -> 1 : 0);
        printf("> %c proposes entry %d (change of membership: %d)\n", NAME(self), ENTRY(me.term, k), isChange);
        me.entries = me.entries | ENTRY(me.term, k); me.acks[k] = BIT(self);
        if
        :: isChange -> change = ENTRY(me.term, k)
        :: else -> writes++
        fi
    }
}

#define MAY_LOSE_NEXT  (losses == 0 && HAS(FIRST, self) || losses == 1 && HAS(SECOND, self))
#define MAY_LOSE_LATER (losses == 0 && HAS(FIRST, self) || losses <= 1 && HAS(SECOND, self))

/* Takes the first entry that this member lacks, and drops what conflicts with it. */
inline store(itsTerm, itsLog) {
    printf("> %c gets an append of term %d from log %d\n", NAME(self), itsTerm, itsLog);
    become(Follower, itsTerm);
    if
    :: itsLog & ~me.entries ->
        me.overwritten = (me.entries & ~itsLog && MAY_LOSE_LATER && !EMPTY -> me.entries : me.overwritten);
        me.entries = itsLog & UP_TO_FIRST(itsLog & ~me.entries);
        recordLog(me.entries)
    :: else
    fi;
    if
    :: me.entries >= me.floorLog || ONLY_WITHHOLD_VOTE && me.entries == itsLog -> dropFloor()
    :: else
    fi
}

/* A commit changes no member, so the earliest moment is the worst. */
inline commit(peer) {
    for (k : 0 .. 1) {
        held = ENTRY(member[peer].term, k);
        if
        :: MAJORITY(member[peer].acks[k], VOTERS(peer)) && !(committed & held) && !HAS(writtenOff, peer) ->
            printf("> %c commits entry %d\n", NAME(peer), held);
            committed = committed | held;
            member[peer].known = (UNNOTICED -> held : 0);
            changeCommitted = changeCommitted || member[peer].entries & change && change <= held
        :: else
        fi
    }
    report(LOST_ENTRY, committed & skipped)
}

/* A heartbeat's commit index relies on acknowledgements from before the loss too. */
#define ACKED(peer, n) (HAS(member[peer].acks[n], self) -> ENTRY(member[peer].term, n) : 0)

/* A member never replaces what it knows to be committed. */
#define IS_FORK(peer) (me.known && (me.entries ^ member[peer].entries) & UP_TO_FIRST(me.known))

inline follow(peer) {
    d_step {
        member[peer].role == Leader && member[peer].term >= me.term && HEARS(peer) &&
        (member[peer].entries != me.entries || me.floorLog || LATE || me.term < member[peer].term || me.known < member[peer].known) && !IS_FORK(peer) ->
        report(BAD_COMMIT, (!me.floorLog || TRUST_HEARTBEATS) && (ACKED(peer, 0) | ACKED(peer, 1)) & committed & ~me.entries);
#if EXCUSE_REMOVED
        /* A removed member may share its term with another leader only while nobody follows it. */
        for (k : 0 .. MEMBERS - 1) { report(TWO_LEADERS, k != peer && member[k].role == Leader && member[k].term == member[peer].term && HAS(writtenOff, peer)) }
#endif
        store(member[peer].term, member[peer].entries);
        me.known = (HAS(HEARD, self) -> MAX(me.known, (member[peer].known & me.entries)) : 0);
        member[peer].acks[0] = member[peer].acks[0] | (me.entries & ENTRY(me.term, 0) -> BIT(self) : 0);
        member[peer].acks[1] = member[peer].acks[1] | (me.entries & ENTRY(me.term, 1) -> BIT(self) : 0);
        commit(peer)
    }
}

inline applyChange() {
    d_step {
        changeCommitted && me.entries & change && !HAS(applied, self) && me.role != Mute ->
        printf("> %c applies the change\n", NAME(self));
        applied = applied | BIT(self);
        commit(self)
    }
}

/* ---- Losses ---- */

/* Who can be a witness. With WITNESS = 0, nobody. */
#define LATEST_LEADER 1     /* It led after the last loss, and no later leader had been elected by then. It may have stepped down since. */
#define ANY_LEADER    2     /* It led after the loss. */
#define ANY_MEMBER    3
#define LEADS_LAST(m) (WITNESS == LATEST_LEADER && member[m].role == Leader && ledTerms >> member[m].term == 1 -> BIT(m) : 0)

/* The log goes back to a prefix of this log or of an overwritten one. The empty prefix is an empty disk. */
inline lose() {
    atomic {
        MAY_LOSE_NEXT ->
        if
        :: LATE && (me.role == Candidate || me.role == Leader) ->
            lateFrom = self; lateRole = me.role; lateTerm = me.term; lateEntries = me.entries; lateVotes = me.votes
        :: !LATE || lateRole || me.role == Follower || me.role == Mute
        fi;
        if
        :: me.overwritten -> me.entries = me.overwritten
        :: true
        fi;
        do
        :: d_step { me.entries -> k = ENTRY(LAST_TERM(me.entries), 1); me.entries = me.entries & (me.entries & k -> k : k / 2) - 1 }
        :: !EMPTY || !me.entries -> break
        od;
        d_step {
            printf("> %c goes back to log %d\n", NAME(self), me.entries);
            losses++; k = LAST_TERM(me.entries); become(Mute, k); dropFloor();
            leaderAtLoss = 0;
            for (k : 0 .. MEMBERS - 1) { leaderAtLoss = leaderAtLoss | LEADS_LAST(k) }
            me.overwritten = (MAY_LOSE_LATER -> me.overwritten : 0);
            applied = applied & ~BIT(self); toldOfRemoval = toldOfRemoval & ~BIT(self);
            /* The assumption on delays: a vote does not outlive losses of both the candidate and the voter. */
            if
            :: !IMMORTAL_VOTES -> lateVotes = lateVotes & ~(lateFrom == self -> lostBefore : BIT(self))
            :: else
            fi;
            lostBefore = (LATE && losses == 1 -> BIT(self) : 0);
            if
            :: EXCUSE_NO_COPY -> writeOffHistory()
            :: else
            fi;
            if
            :: ONLY_WITHHOLD_VOTE -> me.role = Follower; me.floorLog = 255
            :: UNNOTICED -> startUnaware()
            :: else
            fi
        }
    }
}

/* ---- The floor ---- */

#define IS_WITNESS(peer) (WITNESS == ANY_MEMBER || WITNESS == ANY_LEADER && member[peer].role == Leader || HAS(leaderAtLoss | LEADS_LAST(peer), peer))
#define IN_TURN(peer) (!HAS(IN_ORDER, peer) || !(IN_ORDER & (BIT(peer) - 1) & ~mine.from))
#define ASKS(peer)    (peer != self && (me.role == Mute || RETAKE && me.floorLog) && !HAS(mine.from, peer) && ACCEPTS(peer, self) && IN_TURN(peer))
#define CAN_SPARE_ONE (MEMBERS > 3 || WITNESS || ADD || REMOVE)    /* Otherwise a peer that has forgotten rules out a floor. */
#define PENDING(peer) (member[peer].entries & change && !HAS(applied, peer))

inline clearAnswers() {
    mine.from = 0; mine.remembering = 0; mine.term = 0; mine.best = 0; mine.oldWitnessTerm = 0;
    mine.oldList = 0; mine.newList = 0; mine.witness = 0
}

inline dropFloor() {
    me.floorLog = 0; me.trustsOldWitness = 0; clearAnswers()
}

inline note(peer, itsTerm, itsLog) {
    printf("> %c asks %c: term %d, log %d, remembers: %d\n", NAME(self), NAME(peer), itsTerm, itsLog, REMEMBERS(peer));
    mine.from = mine.from | BIT(peer); mine.term = MAX(mine.term, itsTerm); mine.best = MAX(mine.best, itsLog);
    if
    :: REMEMBERS(peer) ->
        mine.remembering = mine.remembering | BIT(peer);
        mine.witness = mine.witness || IS_WITNESS(peer);
        mine.oldList = mine.oldList || !HAS(applied, peer);
        mine.newList = mine.newList || HAS(applied, peer) || ASK_PENDING && PENDING(peer)
    :: else
    fi
}

/* Peers that have forgotten answer first: until its loss, such a peer could still count this member's old vote or acknowledgement. */
inline ask(peer) {
    d_step {
        ASKS(peer) && !HAS(OLD_WITNESS, peer) &&
        (REMEMBERS(peer) -> !PENDING(peer) || ASK_PENDING || IGNORE_PENDING : (!mine.remembering || ANY_ORDER) && CAN_SPARE_ONE) ->
        note(peer, member[peer].term, member[peer].entries)
    }
}

/* A witness that gives no floor: its heartbeat of term t stands for a log that only a later term exceeds. It does give its member list. */
inline hearOldWitness() {
    d_step {
        ASKS(0) && (member[0].role == Leader || STALE_HEARTBEAT) && member[0].term < 4 && (HIDDEN_CHANGE || !(PENDING(0) && changeCommitted)) ->
        k = (STALE_HEARTBEAT -> 1 : member[0].term);
        held = ENTRY(k + 1, 0); note(0, k, held); mine.oldWitnessTerm = k
    }
}

#define LISTED      ((mine.oldList -> OLD_VOTERS : 0) | (mine.newList -> NEW_VOTERS : 0))
#define ALL_ANSWERED ((LISTED & ~mine.from) == BIT(self))
#define ENOUGH_IN(voters) MEETS_EVERY_MAJORITY(mine.remembering, voters)
#define ENOUGH_REMEMBER (COUNT_IN_UNION -> ENOUGH_IN(LISTED) : \
    (!mine.oldList || ENOUGH_IN(OLD_VOTERS)) && (!mine.newList || ENOUGH_IN(NEW_VOTERS)))

/* Two quorums of an even number of voters share two members, so one voter may be silent, unless it can still use an earlier list.
   A new term ends its use of old acknowledgements. */
#define SILENT     (LISTED & ~mine.remembering & ~BIT(self))
#define SPARES_ONE (!ALL_ANSWERED && (COUNT(LISTED) % 2 == 0 || SPARE_IN_ODD) && (mine.oldList != mine.newList || SPARE_IN_TWO_LISTS) && \
    COUNT(SILENT) == 1 && (SILENT == ADD || !ADD && !REMOVE || SPARE_ANY) && HAS(LISTED, self) && !mine.oldWitnessTerm)

inline takeFloor() {
    d_step {
        mine.remembering && (ALL_ANSWERED || SPARES_ONE || ASK_FEW) && (ENOUGH_REMEMBER || mine.witness) &&
        (!mine.oldWitnessTerm || MAX(me.term, mine.term) == mine.oldWitnessTerm) ->
        printf("> %c takes the floor: term %d, log %d\n", NAME(self), mine.term, mine.best);
        k = MAX(me.term, mine.term) + (mine.oldWitnessTerm > 0 || SPARES_ONE && !SPARE_IN_SAME_TERM); become(Follower, k);
        me.floorLog = (mine.best > me.entries -> mine.best : 0);
        me.trustsOldWitness = mine.oldWitnessTerm > 0;
        if
        :: REMOVE & ~LISTED && !HEAR_REMOVED -> toldOfRemoval = toldOfRemoval | BIT(self)
        :: else
        fi;
        if
        :: REMOVE & ~LISTED && EXCUSE_REMOVED -> writtenOff = REMOVE; writeOffHistory()
        :: else
        fi;
        clearAnswers()
    }
}

/* ---- Recovery: all the losers have just started, and lack a committed entry. Later all members have it, and a new one. ---- */

byte missed;

inline watchRecovery() {
    d_step {
        held = 255;
        for (k : 0 .. MEMBERS - 1) {
            held = held & (HAS(FIRST | SECOND, k) -> (member[k].role == Mute && !answers[k].from || member[k].unheard -> ~member[k].entries : 0) : 255)
        }
        missed = (ledTerms == BIT(1) && !missed -> held & committed : missed);
        held = committed;
        for (k : 0 .. MEMBERS - 1) { held = held & (REMEMBERS(k) -> member[k].entries : 0) }
        report(RECOVERS, held & missed && held > OF_TERM(1))
    }
}

#if UNNOTICED
#define CONNECTION(peer) :: connect(peer) :: disconnect(peer)
#else
#define CONNECTION(peer)
#endif
#define WITH_PEER(peer) CONNECTION(peer) :: vote(peer, member[peer].role, member[peer].term, member[peer].entries, member[peer].votes) :: follow(peer) :: ask(peer)

active [MEMBERS] proctype server() provided (started) {
end:
    do
    :: takeFloor()
    :: win()
    :: propose(false)
#if ADD || REMOVE
    :: propose(true)
    :: applyChange()
#endif
    WITH_PEER(0)
    WITH_PEER(1)
#if MEMBERS > 2
    WITH_PEER(2)
#endif
#if MEMBERS > 3
    WITH_PEER(3)
#endif
#if MEMBERS > 4
    WITH_PEER(4)
#endif
#if LATE
    :: vote(lateFrom, lateRole, lateTerm, lateEntries, lateVotes)
    :: d_step { lateRole == Leader && lateTerm >= me.term && HEARS(lateFrom) -> store(lateTerm, lateEntries) }
#endif
#if OLD_WITNESS
    :: hearOldWitness()
#endif
#if UNNOTICED
    :: watchBlocking()
#endif
#if EXPECT == RECOVERS
    :: watchRecovery()
#endif
    :: campaign(2)
    :: campaign(3)
#if TERMS > 3
    :: campaign(4)
#endif
    :: lose()
    od
}

init {
    d_step { member[0].role = Leader; started = true }
end:
    false
}

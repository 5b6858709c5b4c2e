/* Raft with one linearizable read at a follower, which the leader answers at once or after a round of heartbeats.
   README.md explains the abstractions. check.sh sets the parameters from cases.txt. */
#include "common.pml"

#define STALE    1
#define ONE_TRIP GOOD
#define BY_ROUND (GOOD + 1)

#if MEMBERS > 5 || TERMS > 3
#error "The model has steps for five members and three terms."
#endif

/* Sets of members are bit masks. A leads term 1 at the start. */
#define A 1
#define B 2
#define C 4
#define D 8
#define E 16
#define ALL      (BIT(MEMBERS) - 1)
#define COUNT(s) (HAS(s, 0) + HAS(s, 1) + HAS(s, 2) + HAS(s, 3) + HAS(s, 4))
#define NAME(m)  ('A' + m)

/* With JOINT, the change leads to a configuration that needs a majority of both lists. */
#define OLD_VOTERS   (ALL & ~ADD & ~LEARNER)
#define NEW_VOTERS   (ALL & ~REMOVE & ~LEARNER)
#define VOTERS(m)    (HAS(applied, m) -> NEW_VOTERS : OLD_VOTERS)
#define IS_JOINT(m)  (JOINT && HAS(applied, m))
#define IS_VOTER(m)  HAS(VOTERS(m) | (IS_JOINT(m) -> OLD_VOTERS : 0), m)
#define MAJORITY(s, voters) (2 * COUNT((s) & (voters)) > COUNT(voters))
#define QUORUM(s, m) (MAJORITY(s, VOTERS(m)) && (!IS_JOINT(m) || MAJORITY(s, OLD_VOTERS)))

/* A log is a set of entries. Each term has a write that opens it, and room for the change. The greater number is the more up-to-date log. */
#define ENTRY(t, n) BIT(2 * (t) - 2 + (n))
#define UP_TO(entry) (2 * (entry) - 1)

mtype = { Follower, Candidate, Leader, Mute };

typedef Member {
    mtype role = Follower;
    byte term = 1, entries;
    byte votes, acks[2];
    byte known;             /* what it has committed as the leader of this term */
    byte floorLog;          /* 0 once the log has reached it */
    byte round;             /* who has answered its heartbeats since it got the request */
};
Member member[MEMBERS];
byte committed, change, applied, campaigns;
bit lost;

/* The request stays in flight for ever, and reaches any leader any number of times. */
byte reader, requestTerm, needed;
bit begun;

hidden int k, bits;

#define me member[self]
#define LAGS 7    /* In a round, this bit says that the leader's answer lacks what the read must see. */

/* ---- Raft ---- */

inline become(self, newRole, itsTerm) {
    me.role = newRole; me.term = itsTerm; me.votes = 0; me.acks[0] = 0; me.acks[1] = 0; me.known = 0; me.round = 0
}

inline campaign(self, itsTerm) {
    d_step {
        itsTerm > me.term && campaigns < CAMPAIGNS && HAS(CANDIDATES, self) && IS_VOTER(self) && me.role != Mute && !me.floorLog ->
        printf("> %c campaigns in term %d\n", NAME(self), itsTerm);
        campaigns++; become(self, Candidate, itsTerm); me.votes = BIT(self)
    }
}

inline vote(self, peer) {
    d_step {
        member[peer].role == Candidate && member[peer].term > me.term && me.role != Mute && member[peer].entries >= MAX(me.entries, me.floorLog) ->
        printf("> %c votes for %c\n", NAME(self), NAME(peer));
        become(self, Follower, member[peer].term); member[peer].votes = member[peer].votes | BIT(self)
    }
}

inline win(self) {
    d_step {
        me.role == Candidate && QUORUM(me.votes, self) ->
        printf("> %c wins term %d\n", NAME(self), me.term);
        become(self, Leader, me.term); me.entries = me.entries | ENTRY(me.term, 0); me.acks[0] = BIT(self)
    }
}

inline commit(self) {
    for (k : 0 .. 1) {
        me.known = me.known | (QUORUM(me.acks[k], self) -> me.entries & UP_TO(ENTRY(me.term, k)) : 0)
    }
    committed = committed | me.known
}

#define HEARS(self, peer) (self != peer && member[peer].role == Leader && member[peer].term >= me.term && me.role != Mute)

/* Takes the first entry that this member lacks, and drops what conflicts with it. */
inline follow(self, peer) {
    d_step {
        HEARS(self, peer) ->
        become(self, Follower, member[peer].term);
        bits = LOWEST(member[peer].entries & ~me.entries);
        me.entries = (bits -> member[peer].entries & UP_TO(bits) : me.entries);
        me.floorLog = (me.entries >= me.floorLog -> 0 : me.floorLog);
        for (k : 0 .. 1) { member[peer].acks[k] = member[peer].acks[k] | (me.entries & ENTRY(me.term, k) -> BIT(self) : 0) }
        commit(peer);
        printf("> %c follows %c with log %d; committed: %d\n", NAME(self), NAME(peer), me.entries, committed)
    }
}

inline proposeChange(self) {
    d_step {
        ADD + REMOVE && !change && me.role == Leader ->
        printf("> %c proposes the change\n", NAME(self));
        change = ENTRY(me.term, 1); me.entries = me.entries | change; me.acks[1] = BIT(self)
    }
}

inline applyChange(self) {
    d_step {
        change & committed & me.entries && !HAS(applied, self) ->
        printf("> %c applies the change\n", NAME(self));
        applied = applied | BIT(self)
    }
}

/* ---- Healing, in the simplest form of floor.pml ---- */

inline lose(self) {
    d_step {
        HAS(FORGETS, self) && !lost ->
        printf("> %c loses its data\n", NAME(self));
        lost = true; become(self, (UNNOTICED -> Follower : Mute), 1); me.entries = 0; applied = applied & ~BIT(self)
    }
}

inline takeFloor(self) {
    d_step {
        me.role == Mute ->
        for (k : 0 .. MEMBERS - 1) { me.term = MAX(me.term, member[k].term); me.floorLog = MAX(me.floorLog, member[k].entries) }
        printf("> %c takes the floor: term %d, log %d\n", NAME(self), me.term, me.floorLog);
        me.role = Follower
    }
}

/* ---- The read ---- */

#define VOUCHES(self) (!ALWAYS_ROUND && (IS_VOTER(self) || ANY_FOLLOWER) && (!me.floorLog || IGNORE_FLOOR))

/* The read begins as its request leaves: an earlier beginning would need less. */
inline ask(self) {
    d_step {
        !begun && HAS(READERS, self) && me.role == Follower ->
        begun = true; needed = committed; reader = BIT(self); requestTerm = (VOUCHES(self) -> me.term : 0);
        printf("> %c begins a read that must see %d, with term %d in its request\n", NAME(self), needed, requestTerm)
    }
}

/* A later read takes the answer to a request that has left already. */
inline join() {
    d_step { SHARE_REQUEST && begun -> needed = committed; printf("> a read that must see %d joins the request\n", needed) }
}

#define HAS_REQUEST(self) (begun && me.role == Leader && (me.known || IGNORE_COMMIT))
#define TERM_FITS(self)   (requestTerm && (requestTerm == me.term || TAKE_EARLIER_TERM && requestTerm < me.term || TAKE_LATER_TERM && requestTerm > me.term))
#define TWO_SUFFICE(self) ((MAJORITY(reader | BIT(self), VOTERS(self)) || ANY_TWO) && (!IS_JOINT(self) || IGNORE_JOINT))
#define SETTLED(self)     (!(me.entries & change) || HAS(applied, self) || IGNORE_PENDING)

inline answerAtOnce(self) {
    d_step {
        HAS_REQUEST(self) && TERM_FITS(self) && TWO_SUFFICE(self) && SETTLED(self) ->
        printf("> %c answers at once with %d\n", NAME(self), me.known);
        report(STALE, needed & ~me.known);
        report(ONE_TRIP, needed && me.term == TERMS)
    }
}

/* The answer is the commit index that the leader has at the start of the round. */
inline beginRound(self) {
    d_step {
        HAS_REQUEST(self) && !me.round ->
        printf("> %c begins a round of heartbeats\n", NAME(self));
        me.round = BIT(self) | (needed & ~me.known -> BIT(LAGS) : 0)
    }
}

inline confirm(self, peer) {
    d_step {
        HEARS(self, peer) && member[peer].round ->
        printf("> %c confirms %c\n", NAME(self), NAME(peer));
        become(self, Follower, member[peer].term); member[peer].round = member[peer].round | BIT(self);
        report(STALE, QUORUM(member[peer].round, peer) && HAS(member[peer].round, LAGS));
        report(BY_ROUND, QUORUM(member[peer].round, peer) && needed)
    }
}

#define WITH_PEER(peer) :: vote(_pid, peer) :: follow(_pid, peer) :: confirm(_pid, peer)

bit started;

active [MEMBERS] proctype server() provided (started) {
end:
    do
    :: campaign(_pid, 2) :: campaign(_pid, TERMS) :: win(_pid)
    :: proposeChange(_pid) :: applyChange(_pid)
    :: lose(_pid) :: takeFloor(_pid)
    :: ask(_pid) :: join() :: answerAtOnce(_pid) :: beginRound(_pid)
    WITH_PEER(0)
    WITH_PEER(1)
    WITH_PEER(2)
#if MEMBERS > 3
    WITH_PEER(3)
#endif
#if MEMBERS > 4
    WITH_PEER(4)
#endif
    od
}

init {
    d_step { member[0].role = Leader; member[0].entries = 1; member[0].acks[0] = A; started = true }
end:
    false
}

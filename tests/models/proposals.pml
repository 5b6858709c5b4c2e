/* One member sends its proposals to the leaders of several terms, and proposes the dead ones again.
   README.md explains the abstractions. check.sh sets the parameters from cases.txt. */
#include "common.pml"

#define TWICE        1
#define FALSE_DEAD   2
#define REVIVED      3
#define SURVIVES     GOOD
#define FENCED       (GOOD + 1)
#define CATCHES_UP   (GOOD + 2)

#if TERMS > 3 || SENDS > 4
#error "A log has room for three terms of five entries."
#endif

/* A log is a set of entries, with five bits for each term. The first of them opens the term. */
#define FIRST_OF(t)  BIT(5 * (t) - 5)
#define LAST_TERM(l) (1 + ((l) >= FIRST_OF(2)) + ((l) >= FIRST_OF(3)))
#define NEXT_OF(t)   ((log[t] & ~(FIRST_OF(t) - 1)) + FIRST_OF(t))
#define IS_OLD(t)    ((t) == OLD)

/* Raft. No leader ever learns that it is deposed, so each may wake up at any time. */
short log[TERMS + 1], committed = 1;
byte latest = 1;
byte highest[TERMS + 1];

/* The network keeps each message for ever, and delivers it any number of times. */
mtype = { Bound, Plain, Fence, Idle, Waiting, Over };
typedef Message { mtype kind; byte term, number, call; short entries; bit dead };
typedef Receipt { byte term, number, index };
Message message[SENDS];
Receipt receipt[RECEIPTS];
byte sent;

/* The sender. */
typedef Call { mtype state = Idle; byte last, deadAt; bit cancelled };
Call call[CALLS];
short applied = 1;
byte counter;
bit restarted;

hidden int k, bits, length;

inline measure(entries) {
    length = 0;
    for (k : 0 .. 14) { length = length + HAS(entries, k) }
}

inline check() {
    for (k : 0 .. SENDS - 1) { report(FALSE_DEAD, message[k].dead && message[k].entries & committed) }
    for (length : 0 .. CALLS - 1) {
        bits = 0;
        for (k : 0 .. SENDS - 1) { bits = bits | (message[k].call == length -> message[k].entries & committed : 0) }
        report(TWICE, SEVERAL(bits))
    }
    skip    /* Spin lets no loop end a d_step. */
}

/* ---- Raft ---- */

/* A new leader has all that is committed, and any further part of any earlier leader's log. */
inline elect(t, more) {
    d_step {
        t <= latest && latest < TERMS && !(committed & ~log[t]) ->
        bits = committed;
        for (k : 0 .. 4) { bits = bits | (k < more -> LOWEST(log[t] & ~bits) : 0) }
        latest++; log[latest] = bits | FIRST_OF(latest);
        printf("> term %d begins with log %d\n", latest, log[latest])
    }
}

/* A deposed leader can still commit what all later ones have. */
#define TO_COMMIT(t) LOWEST(log[t] & ~committed)
#define KEPT_BY(u, t) (u <= t || u > latest || log[(u > TERMS -> 0 : u)] & TO_COMMIT(t))

inline commit(t) {
    d_step {
        t <= latest && !(committed & ~log[t]) && TO_COMMIT(t) && KEPT_BY(2, t) && KEPT_BY(3, t) ->
        printf("> entry %d is committed\n", TO_COMMIT(t));
        committed = committed | TO_COMMIT(t); check()
    }
}

/* ---- The leader of term t ---- */

inline append(t, m) {
    printf("> leader %d appends message %d as entry %d\n", t, m, NEXT_OF(t));
    message[m].entries = message[m].entries | NEXT_OF(t); log[t] = log[t] | NEXT_OF(t)
}

#define HAS_ROOM(t) (!(log[t] & FIRST_OF(t) << 4))
#define GETS(t, m)  (t <= latest && m < sent && message[m].kind != Plain && !IS_OLD(t) && (message[m].term == t || PASS_ON && message[m].term < t))
#define IS_NEW(t, m) (message[m].number > highest[t] || TAKE_ANY_NUMBER)

inline take(t, m) {
    d_step {
        GETS(t, m) && message[m].kind == Bound && IS_NEW(t, m) && HAS_ROOM(t) ->
        highest[t] = MAX(highest[t], message[m].number); append(t, m)
    }
}

/* A fence, a dropped message or a declined write. The receipt takes the place of an earlier one, which is then lost. */
inline answer(t, m, r) {
    d_step {
        GETS(t, m) ->
        bits = MAX(highest[t], message[m].number);
        highest[t] = (FENCE_NOT_TAKEN && message[m].kind == Fence -> highest[t] : bits);
        measure(log[t]);
        printf("> leader %d answers message %d: number %d, index %d\n", t, m, bits, length);
        receipt[r].term = t; receipt[r].number = bits; receipt[r].index = length
    }
}

/* Anybody passes a plain proposal on, so it can reach any later leader. */
inline takePlain(t, m) {
    d_step {
        t <= latest && m < sent && message[m].kind == Plain && t >= message[m].term && (!message[m].entries || DOUBLE_PLAIN) && HAS_ROOM(t) ->
        append(t, m)
    }
}

/* ---- The sender ---- */

#define LAST(c)    message[call[c].last]
#define MAY_SEND(t) (sent < SENDS && t <= latest && t >= LAST_TERM(applied))

inline send(itsKind, t, c) {
    counter = counter + (itsKind != Plain);
    printf("> message %d: term %d, number %d, call %d, plain: %d, fence: %d\n", sent, t, counter, c, itsKind == Plain, itsKind == Fence);
    message[sent].kind = itsKind; message[sent].term = t; message[sent].number = counter; message[sent].call = c;
    sent++
}

inline finish(c, how) {
    call[c].state = how; call[c].last = 0; call[c].deadAt = 0
}

/* The sender may be wrong about an old leader, and send it a bound proposal. */
inline propose(c, t, itsKind) {
    d_step {
        call[c].state == Idle && MAY_SEND(t) && (itsKind == Bound || IS_OLD(t)) && (c == 0 || sent) ->
        report(REVIVED, call[c].cancelled);
        call[c].state = Waiting; call[c].last = sent; send(itsKind, t, c)
    }
}

inline fence(c) {
    d_step { call[c].state == Waiting && LAST(c).kind == Bound && MAY_SEND(LAST(c).term) -> bits = LAST(c).term; send(Fence, bits, c) }
}

#define COVERS(r, c) (call[c].state == Waiting && LAST(c).kind == Bound && \
    (receipt[r].term == LAST(c).term || ANY_RECEIPT_TERM) && (receipt[r].number >= LAST(c).number || ANY_RECEIPT_NUMBER))

inline hear(r) {
    d_step {
        receipt[r].term ->
        printf("> the sender gets the receipt of term %d, number %d, index %d\n", receipt[r].term, receipt[r].number, receipt[r].index);
        counter = (KEEP_COUNTER -> counter : MAX(counter, receipt[r].number));
        for (k : 0 .. CALLS - 1) {
            call[k].deadAt = (COVERS(r, k) && (!call[k].deadAt || receipt[r].index < call[k].deadAt) -> receipt[r].index : call[k].deadAt)
        }
        skip
    }
}

#define OUTLIVED(c) ((DEAD_AT_ELECTION -> latest : LAST_TERM(applied)) > LAST(c).term)

inline bury(c) {
    d_step {
        call[c].state == Waiting && (LAST(c).kind == Bound || REPEAT_PLAIN) ->
        measure(applied);
        if
        :: OUTLIVED(c) || call[c].deadAt && (length >= call[c].deadAt || DEAD_AT_RECEIPT) ->
            printf("> message %d is dead\n", call[c].last);
            LAST(c).dead = true; check();
            finish(c, (call[c].cancelled && !REPEAT_CANCELLED -> Over : Idle))
        :: else
        fi
    }
}

#define BURIED(m, c) (message[m].dead && message[m].call == c)

inline watchSuccess(c) {
    report(SURVIVES, BURIED(0, c) && message[0].entries && message[0].term < LAST(c).term);
    report(FENCED, BURIED(0, c) && message[1].kind == Fence && latest == 1);
    /* The earlier life had sent number 2, and this one skips it. */
    report(CATCHES_UP, restarted && highest[1] == 3 && message[1].number == 2 && message[2].number == 1 && BURIED(2, c) && latest == 1)
}

inline apply() {
    d_step {
        committed != applied ->
        bits = LOWEST(committed & ~applied); applied = applied | bits;
        printf("> the sender applies entry %d\n", bits);
        for (k : 0 .. CALLS - 1) {
            if
            :: call[k].state == Waiting && LAST(k).entries & bits -> watchSuccess(k); finish(k, Over)
            :: else
            fi
        }
        skip
    }
}

/* A snapshot does not say which proposals it holds. */
inline install() {
    d_step {
        SNAPSHOT && committed != applied ->
        printf("> the sender installs a snapshot of log %d\n", committed);
        applied = committed;
        for (k : 0 .. CALLS - 1) {
            if
            :: call[k].state == Waiting && LAST_TERM(applied) >= LAST(k).term + ONLY_LATER_SNAPSHOT && !IGNORE_SNAPSHOT -> finish(k, Over)
            :: else
            fi
        }
        skip
    }
}

inline cancel(c) {
    d_step { CANCEL && call[c].state == Waiting && !call[c].cancelled -> printf("> call %d is cancelled\n", c); call[c].cancelled = true }
}

/* The first call dies with the process. Its messages and their receipts stay in flight. */
inline restart() {
    d_step {
        RESTART && !restarted && sent && call[CALLS - 1].state == Idle ->
        printf("> the sender starts again\n");
        restarted = true; counter = 0; applied = 1; finish(0, Over)
    }
}

#define WITH_MESSAGE(t, m) :: take(t, m) :: takePlain(t, m) :: answer(t, m, 0) :: answer(t, m, RECEIPTS - 1)
#define WITH_CALL(t, c)    :: propose(c, t, Bound) :: propose(c, t, Plain)
#define IN_TERM(t) :: commit(t) :: elect(t, 0) :: elect(t, 1) :: elect(t, 2) :: elect(t, 3) :: elect(t, 4) :: elect(t, 5) \
    WITH_CALL(t, 0) WITH_CALL(t, CALLS - 1) WITH_MESSAGE(t, 0) WITH_MESSAGE(t, 1) WITH_MESSAGE(t, 2) WITH_MESSAGE(t, SENDS - 1)

init {
    log[1] = 1;
end:
    do
    IN_TERM(1)
#if TERMS > 1
    IN_TERM(2)
#endif
#if TERMS > 2
    IN_TERM(3)
#endif
    :: apply() :: install() :: restart()
    :: hear(0) :: fence(0) :: bury(0) :: cancel(0)
    :: hear(RECEIPTS - 1) :: fence(CALLS - 1) :: bury(CALLS - 1)
    od
}

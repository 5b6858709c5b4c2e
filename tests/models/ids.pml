/* The attempts of a write with an ID run at different members, in any order. The model relies on what proposals.pml shows.
   README.md explains the abstractions. check.sh sets the parameters from cases.txt. */
#include "common.pml"

#define TWICE         1
#define FALSE_NOTHING 2
#define WRONG_RESULT  3
#define SAME_RESULT   GOOD
#define LATE_FIRST    (GOOD + 1)
#define REPEAT_WRITES (GOOD + 2)
#define BOTH_USERS    (GOOD + 3)

#if ATTEMPTS > 3 || LENGTH > 4
#error "The model has steps for three attempts and four entries."
#endif

/* Attempt 0 is the first. With TWO_USERS, the last one is another user's write with the same ID. */
#define NOBODY      0
#define OWNER(a)    (1 + (TWO_USERS && (a) == ATTEMPTS - 1))
#define IS_REPEAT(a) (a > 0 && OWNER(a) == 1)

mtype = { Other, Switch, Write, Unsent, Looking, Proposed, Appended, Answered, CannotTell, Unknown };

/* Entries count from 1. Authentication is on until the switch. */
typedef Entry { mtype kind; byte attempt, user };
Entry log[LENGTH + 1];
byte last, committed, switchAt;
bit restored, inherited;

byte ticket;
bit hasTicket, ticketRestored;

/* Each attempt has a member of its own. */
typedef Attempt { mtype state = Unsent; byte user, applied, checked };
Attempt attempt[ATTEMPTS];

hidden int k, found, count, horizon;

#define it attempt[a]
#define SWITCHED(index) (switchAt && switchAt <= index)
#define IS_WRITE(i)     (i <= committed && log[i].kind == Write)

inline check() {
    count = inherited; found = 0;
    for (k : 1 .. LENGTH) {
        report(FALSE_NOTHING, IS_WRITE(k) && attempt[log[k].attempt].state == CannotTell);
        count = count + (IS_WRITE(k) && OWNER(log[k].attempt) == 1);
        found = found + (IS_WRITE(k) && OWNER(log[k].attempt) == 2)
    }
    report(TWICE, count > 1 || found > 1);
    report(BOTH_USERS, count && found)
}

/* The write with this ID and the attempt's user among the entries after one index, up to another. */
inline search(a, after, upTo) {
    found = 0;
    for (k : 1 .. LENGTH) { found = (k > after && k <= upTo && log[k].kind == Write && (log[k].user == it.user || IGNORE_USER) -> k : found) }
}

inline finish(a, how) {
    it.state = how; it.user = 0; it.applied = 0; it.checked = 0
}

/* ---- The log ---- */

inline add(itsKind) {
    d_step {
        last < LENGTH && (itsKind == Other || AUTH && !switchAt) ->
        last++; log[last].kind = itsKind; switchAt = (itsKind == Switch -> last : switchAt);
        printf("> entry %d is added (switches authentication: %d)\n", last, itsKind == Switch)
    }
}

inline commit() {
    d_step { committed < last -> committed++; printf("> entry %d is committed\n", committed); check() }
}

inline erase(i) {
    log[i].kind = 0; log[i].attempt = 0; log[i].user = 0
}

/* A change of leader loses the last entry. Its proposal is dead. */
inline truncate() {
    d_step {
        last > committed ->
        printf("> a new leader lacks entry %d\n", last);
        k = log[last].attempt;
        attempt[k].state = (log[last].kind == Write && attempt[k].state == Appended -> Looking : attempt[k].state);
        switchAt = (switchAt == last -> 0 : switchAt);
        erase(last); last--
    }
}

/* A new history uses the same indexes. Its data may have the write. Attempts that are still in the network reach it. */
inline restore() {
    d_step {
        RESTORE && !restored ->
        printf("> the cluster is restored from a backup of index %d\n", committed);
        for (k : 1 .. LENGTH) { inherited = inherited || IS_WRITE(k) && OWNER(log[k].attempt) == 1; erase(k) }
        for (k : 0 .. ATTEMPTS - 1) {
            if
            :: attempt[k].state != Unsent -> finish(k, Unknown)
            :: else
            fi
        }
        restored = true; last = 0; committed = 0; switchAt = 0
    }
}

/* ---- The client ---- */

inline takeTicket(index) {
    d_step {
        !hasTicket && index <= committed ->
        printf("> the ticket names index %d\n", index);
        hasTicket = true; ticket = index; ticketRestored = restored
    }
}

/* ---- The member of attempt a ---- */

/* It finds the user when it has applied up to the index. */
inline arrive(a, index) {
    d_step {
        hasTicket && it.state == Unsent && index <= committed && (index >= ticket || !AUTH || EARLY_USER) ->
        it.state = Looking; it.user = (SWITCHED(index) -> NOBODY : OWNER(a));
        it.applied = (IS_REPEAT(a) && !REPEAT_AT_ONCE -> committed : index);
        printf("> attempt %d arrives at index %d as user %d, and goes on at index %d\n", a, index, it.user, it.applied)
    }
}

inline apply(a) {
    d_step {
        (it.state == Looking || it.state == Appended) && it.applied < committed ->
        it.applied++;
        if
        :: it.state == Appended && log[it.applied].kind == Write && log[it.applied].attempt == a ->
            printf("> attempt %d is answered with its own entry\n", a);
            report(REPEAT_WRITES, IS_REPEAT(a) && attempt[0].state == Unknown);
            finish(a, Answered)
        :: else
        fi
    }
}

/* The member stops, or installs a snapshot that may hold its proposal. A message in flight can arrive first: nobody sees the difference. */
inline giveUp(a) {
    d_step { it.state == Appended || it.state == Proposed -> printf("> attempt %d ends with an unknown outcome\n", a); finish(a, Unknown) }
}

inline lookAfterSnapshot(a) {
    d_step {
        LOOK_AFTER_SNAPSHOT && it.state == Appended && it.applied < committed ->
        printf("> attempt %d installs a snapshot of index %d\n", a, committed);
        it.state = Looking; it.applied = committed; it.checked = 0
    }
}

#define FOREIGN  (ticketRestored != restored && !IGNORE_HISTORY)
#define AHEAD    (ticket > committed && !IGNORE_AHEAD)
#define TOO_OLD  (ticket < horizon && !IGNORE_HORIZON)

/* Eviction, a start or a snapshot has taken the entries up to "gone" out of the table. A start has noted the others without results. */
inline look(a, gone, replayed) {
    d_step {
        it.state == Looking && gone <= it.applied ->
        horizon = MAX((KEEP_HORIZON -> 0 : gone), (SWITCHED(it.applied) && !KEEP_HORIZON_AT_SWITCH -> switchAt : 0));
        search(a, gone, it.applied);
        found = (replayed && SKIP_REPLAYED || LOOK_ONCE && it.checked -> 0 : found);
        printf("> attempt %d looks at the entries after %d up to %d, with horizon %d, and finds %d\n", a, gone, it.applied, horizon, found);
        if
        :: found && !replayed ->
            report(WRONG_RESULT, OWNER(log[found].attempt) != OWNER(a));
            report(SAME_RESULT, log[found].attempt == 0 && attempt[0].state == Unknown && gone > 0);
            report(LATE_FIRST, a == 0 && it.checked && attempt[1].state == Answered);
            finish(a, Answered)
        :: found && replayed || !found && (FOREIGN || AHEAD || TOO_OLD) ->
            printf("> attempt %d cannot tell\n", a);
            finish(a, CannotTell); check()
        :: else -> it.state = Proposed; it.checked = it.applied + 1    /* 0 stands for no proposal yet */
        fi
    }
}

/* The message was lost or declined, or went to a leader that is deposed or ignores it. */
inline bury(a) {
    d_step { it.state == Proposed -> printf("> the proposal of attempt %d is dead\n", a); it.state = Looking }
}

/* ---- The leader ---- */

inline append(a) {
    last++; log[last].kind = Write; log[last].attempt = a; log[last].user = it.user; it.state = Appended;
    printf("> entry %d is attempt %d\n", last, a)
}

/* Its table and its unapplied entries together hold all that comes after its horizon. */
inline take(a, itsHorizon) {
    d_step {
        it.state == Proposed && last < LENGTH && itsHorizon <= committed && (it.checked > itsHorizon || IGNORE_CHECKED) ->
        horizon = (IGNORE_TABLE -> committed : itsHorizon); count = (IGNORE_UNAPPLIED -> committed : last);
        search(a, horizon, count);
        if
        :: found
        :: else -> append(a)
        fi
    }
}

inline takePlain(a) {
    d_step { PLAIN_TO_OLD && it.state == Proposed && last < LENGTH -> append(a) }
}

#define AT_INDEX(a, i) :: arrive(a, i) :: look(a, i, false) :: look(a, i, true) :: take(a, i)
#define WITH_ATTEMPT(a) :: apply(a) :: giveUp(a) :: lookAfterSnapshot(a) :: bury(a) :: takePlain(a) \
    AT_INDEX(a, 0) AT_INDEX(a, 1) AT_INDEX(a, 2) AT_INDEX(a, 3) AT_INDEX(a, 4)

init {
end:
    do
    WITH_ATTEMPT(0)
    WITH_ATTEMPT(1)
#if ATTEMPTS > 2
    WITH_ATTEMPT(2)
#endif
    :: takeTicket(0) :: takeTicket(1) :: takeTicket(2) :: takeTicket(3)
    :: commit() :: add(Other) :: add(Switch) :: truncate() :: restore()
    od
}

/* One key of the store while a revocation spreads: P43.8 to P43.11 of docs/protocol/credentials.md.
 *
 * The certificates X and Y are revoked at some moment, and each member learns of that at its own time. Both go on
 * signing, with a right clock or one that is far ahead. Any record that was ever signed can reach any member at any
 * time, which covers the links and an accomplice that replays. Tombstones are records like values, and are kept.
 *
 * Each #ifdef removes or changes one rule; slow_orphans.py expects a violation for each. */

#define RECORDS 4
#define MEMBERS 2
#define FUTURE 100
#define NONE 0

mtype = { X, Y, HONEST };

/* Records count from 1. `write` is the record that a copy stems from, and stands for the tag and the value. */
byte time[RECORDS + 1], write[RECORDS + 1], count[RECORDS + 1];
mtype signer[RECORDS + 1];
bool is_copy_of_orphan[RECORDS + 1];
byte records, now = 1;

bool revoked;
byte before; /* of the revocation */
byte held[MEMBERS];
bool informed[MEMBERS];
byte known[MEMBERS]; /* the number of records when the member learned of the revocation */
bool rewritten;      /* the latest record is a write from after all members were informed */

hidden byte nothing_new, keeps_valid, keeps_orphan, converged, endorsed, unpinned, copied, next;

#define ORPHAN(m, r) (r != NONE && informed[m] && signer[r] != HONEST)
#define LATER(a, b) (time[a] > time[b] || (time[a] == time[b] && write[a] > write[b]))
#define SAME(a, b) (time[a] == time[b] && write[a] == write[b])

#ifdef ACCEPT_ORPHANS
#define ADMITS(m, r) true
#else
#define ADMITS(m, r) (!ORPHAN(m, r))
#endif

#if defined(COUNT_ALONE)
#define WINS_TIE(m, r) (count[r] > count[held[m]])
#else
#define WINS_TIE(m, r) (count[r] > count[held[m]] || ORPHAN(m, held[m]))
#endif

#if defined(COPY_REPLACES_LATER_ORPHANS)
#define GOES_BACK(m, r) is_copy_of_orphan[r]
#elif defined(ANY_VALID_RECORD)
#define GOES_BACK(m, r) true
#else
#define GOES_BACK(m, r) false
#endif

#if defined(FUTURE_ORPHANS_STAY)
#define UNPINS(m, r) false
#elif defined(ANY_ORPHAN_YIELDS)
#define UNPINS(m, r) (time[r] >= before)
#else
#define UNPINS(m, r) (time[held[m]] > now && time[r] >= before)
#endif

#define TAKES(m, r) (r != NONE && r != held[m] && ADMITS(m, r) && (LATER(r, held[m]) || \
    (SAME(r, held[m]) && WINS_TIE(m, r)) || (ORPHAN(m, held[m]) && (GOES_BACK(m, r) || UNPINS(m, r)))))
#define OFFERS(from, to) (!ORPHAN(from, held[from]) && TAKES(to, held[from]))
#define QUIET (informed[0] && informed[1] && !OFFERS(0, 1) && !OFFERS(1, 0))

inline add_record(who, at, original) {
    records++;
    signer[records] = who;
    time[records] = at;
    write[records] = original;
    rewritten = false
}

inline add_copy(who, r) {
#ifdef COPY_IS_NEW_WRITE
    next = (now > time[r] -> now : time[r] + 1);
    add_record(who, next, write[r]);
#else
    add_record(who, time[r], write[r]);
#endif
    count[records] = count[r] + 1
}

inline receive(m, r) {
    /* A member that has the revocation takes nothing that the certificate has signed since. */
    nothing_new = !(informed[m] && signer[r] != HONEST && r > known[m]);
    assert(nothing_new);

    /* A valid record only gives way to a later write. */
    keeps_valid = held[m] == NONE || ORPHAN(m, held[m]) || !LATER(write[held[m]], write[r]);
    assert(keeps_valid);

    /* Revocation deletes nothing: an orphan with a right time never gives way to an earlier write. */
    keeps_orphan = !LATER(held[m], r) || time[held[m]] >= FUTURE;
    assert(keeps_orphan);
    held[m] = r
}

inline check_quiet(m, other) {
    converged = ORPHAN(m, held[m]) || ORPHAN(other, held[other]) || SAME(held[m], held[other]);
    assert(converged);

    /* An endorsement ends the orphans of its write, and all earlier ones. */
    endorsed = !ORPHAN(m, held[m]) || signer[held[other]] != HONEST || LATER(held[m], held[other]);
    assert(endorsed);

    /* A write ends all orphans, whatever their time is. */
    unpinned = !rewritten || !ORPHAN(m, held[m]);
    assert(unpinned)
}

inline member_step(m) {
    if
    :: d_step { revoked && !informed[m] -> informed[m] = true; known[m] = records }
    :: d_step {
        records < RECORDS ->
        now++;
        next = (now > time[held[m]] -> now : time[held[m]] + 1);
        add_record(HONEST, next, records);
        held[m] = records;
        rewritten = informed[0] && informed[1]
    }

    /* Before the member is informed, this endorses a record of another authority. */
    :: d_step {
        records < RECORDS && held[m] != NONE && signer[held[m]] != HONEST ->
        copied = held[m];
        add_copy(HONEST, copied);
        is_copy_of_orphan[records] = informed[m];
        held[m] = records
    }
    :: d_step { records >= 1 && TAKES(m, 1) -> receive(m, 1) }
    :: d_step { records >= 2 && TAKES(m, 2) -> receive(m, 2) }
    :: d_step { records >= 3 && TAKES(m, 3) -> receive(m, 3) }
    :: d_step { records >= 4 && TAKES(m, 4) -> receive(m, 4) }
    fi
}

active proctype cluster() {
end:
    do
    :: member_step(0)
    :: member_step(1)
    :: d_step { records < RECORDS -> now++; add_record(X, now, records) }
    :: d_step { records < RECORDS -> add_record(X, FUTURE + records, records) }
    :: d_step { records < RECORDS && signer[held[0]] == X -> copied = held[0]; add_copy(Y, copied) }
    :: d_step { !revoked -> revoked = true; now++; before = now }
    :: d_step { !revoked -> revoked = true; before = 1 } /* --keep, with the serial of an earlier credential */
    :: d_step { QUIET -> check_quiet(0, 1); check_quiet(1, 0) }
    od
}

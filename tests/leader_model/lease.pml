/* A model of leader election for the model checker spin: section 36 of docs/protocol/elections.md with three voters and
 * a quorum of 2. slow_lease.py checks it, and checks that it fails without each of its safety rules.
 *
 * It assumes nothing about membership: any voter may begin a campaign, end it or restart at any time, and may do nothing for
 * any time. Each request that was ever sent can arrive at any later time and any number of times, or never. Pre-votes, turns,
 * priorities, health, handovers and stale leaders only decide when a campaign begins or ends, so they are left out. Elections
 * share no votes, so there is one. Time passes in ticks, equally for all; in the real protocol, the vote is longer than the
 * lease to pay for clocks that drift.
 *
 * With STOP_TIMEOUT, the host relies on its lease after the campaign has ended, even by a restart, until it confirms that it
 * has stopped.
 *
 * With EXTENSION, any voter may grant any Renew with or without that extension. This covers all mixtures of settings
 * and versions, and reloads. A voter that restarts while an extended vote binds it still has the longer setting. A
 * restart without a snapshot also stands for a new voter that replaces another. The number of voters is fixed;
 * voter_set.c models changes of the voters. */
#ifndef EXTENSION
#define EXTENSION 0
#endif
#define VOTERS 3
#ifndef LEASE
#define LEASE 2
#endif
#ifdef SHORT_VOTE
#define VOTE (LEASE - 1)
#else
#define VOTE LEASE
#endif
#ifndef CAMPAIGNS
#define CAMPAIGNS 2
#endif
#ifndef RESTARTS
#define RESTARTS 2
#endif

#define UNUSED 0
#define CANDIDATE 1
#define LEADER 2
#define ENDED 3

/* By campaign. The index 0 stands for none. */
byte role[CAMPAIGNS + 1], owner[CAMPAIGNS + 1], term[CAMPAIGNS + 1];
bit has_won[CAMPAIGNS + 1];
byte round_left[CAMPAIGNS + 1]; /* of a lease that would count from the start of the open round */
byte granted[CAMPAIGNS + 1];    /* 1 if another voter's reply to that round is on its way */
byte lease[CAMPAIGNS + 1];
byte asked[CAMPAIGNS + 1], extended[CAMPAIGNS + 1]; /* the extension of the open round, and of that reply */

/* By voter. */
byte bound_to[VOTERS], vote_left[VOTERS], floor[VOTERS], quarantine[VOTERS], abstains[VOTERS];
byte has_led[VOTERS]; /* while it abstains: the set of campaigns that have led since its start */

byte campaigns, restarts, latest_led_term, highest_used_term, k;

/* ---- The voter ---- */

#ifdef SHARED_VOTES
#define MAY_SUPPORT(v, c) (quarantine[v] == 0)
#else
#define MAY_SUPPORT(v, c) (quarantine[v] == 0 && (vote_left[v] == 0 || bound_to[v] == c)) /* P36.4, P36.5 */
#endif

#if defined(NO_FLOOR) || defined(NO_TERMS) /* the latter saves states, and needs ONLY_LEASES */
#define MAY_VOTE(v, c) (MAY_SUPPORT(v, c) && abstains[v] == 0)
#else
#define MAY_VOTE(v, c) (MAY_SUPPORT(v, c) && abstains[v] == 0 && (term[c] > floor[v] || bound_to[v] == c)) /* P36.6 */
#endif

#ifdef NO_GENERATION
#define ENDS_ABSTENTION(v, c) (role[c] == ENDED && lease[c] == 0 && has_won[c])
#else
#define ENDS_ABSTENTION(v, c) (role[c] == ENDED && lease[c] == 0 && (has_led[v] & 1 << c)) /* P36.41 */
#endif

#ifdef RELEASE_ANY
#define IS_RELEASED_BY(v, c) (role[c] == ENDED)
#elif defined(RELEASE_BEFORE_STOP)
#define IS_RELEASED_BY(v, c) (role[c] == ENDED && bound_to[v] == c)
#else
#define IS_RELEASED_BY(v, c) (role[c] == ENDED && bound_to[v] == c && lease[c] == 0) /* P36.9, P36.24, P36.35 */
#endif

#define MAX(a, b) (a > b -> a : b)

inline bind(v, c, extension) {
    bound_to[v] = c;
#ifdef VOTE_SHRINKS
    vote_left[v] = VOTE + extension;
#else
    vote_left[v] = MAX(vote_left[v], VOTE + extension);
#endif
    floor[v] = MAX(floor[v], term[c])
}

/* A request counts for the open round only if it is of that round's type (P36.18). */
inline grant(v, c, role_of_request, extension) {
    bind(v, c, extension);
    if
    :: role[c] == role_of_request && round_left[c] > 0 && owner[c] != v ->
        granted[c] = 1;
#ifdef COUNTS_WHAT_IT_ASKED
        extended[c] = asked[c]
#else
        extended[c] = MAX(extended[c], (extension < asked[c] -> extension : asked[c])) /* P36.39 */
#endif
    :: else
    fi
}

/* ---- The candidate and the leader ---- */

#define IS_ACTIVE(c) (role[c] == CANDIDATE || role[c] == LEADER)

#define HAS_QUORUM(c) (granted[c] != 0) /* any one reply completes the quorum */

inline end_campaign(c) {
    role[c] = ENDED;
    owner[c] = 0;
    round_left[c] = 0;
#ifndef STOP_TIMEOUT
    lease[c] = 0;
#endif
    asked[c] = 0;
    extended[c] = 0;
    granted[c] = 0
}

inline begin_campaign(v, t) {
    campaigns++;
    role[campaigns] = CANDIDATE;
    owner[campaigns] = v;
#ifndef NO_TERMS
    term[campaigns] = t;
    highest_used_term = MAX(highest_used_term, t)
#endif
}

inline start_round(c, extension) {
    bind(owner[c], c, extension);
    asked[c] = extension;
    extended[c] = 0;
    round_left[c] = LEASE;
    granted[c] = 0
}

inline count_quorum(c) {
#ifdef LEASE_FROM_REPLY
    lease[c] = LEASE;
#else
    lease[c] = MAX(lease[c], round_left[c] + extended[c]); /* P36.21 */
#endif
    asked[c] = 0;
    extended[c] = 0;
    for (k : 0 .. VOTERS - 1) {
        has_led[k] = (abstains[k] > 0 -> has_led[k] | 1 << c : 0)
    }
    round_left[c] = 0;
    granted[c] = 0;
    role[c] = LEADER;
    for (k : 1 .. CAMPAIGNS) {
        assert(k == c || lease[k] == 0) /* leases never overlap */
    }
    k = 0;
#ifndef ONLY_LEASES
    assert(term[c] > latest_led_term || (has_won[c] && term[c] == latest_led_term)); /* terms rise */
#endif
#ifdef NEVER_A_SECOND_LEADER
    assert(latest_led_term == 0 || has_won[c]); /* must fail, or the model would prove nothing */
#endif
    has_won[c] = 1;
    latest_led_term = term[c]
}

inline restart(v) {
    restarts++;
#ifndef RESTARTS_WITH_SHORTER_LEASE
    abstains[v] = (vote_left[v] > VOTE || abstains[v] > VOTE -> VOTE + EXTENSION : 0); /* P36.40 */
#endif
    has_led[v] = 0;
    for (k : 1 .. CAMPAIGNS) {
        if
        :: IS_ACTIVE(k) && owner[k] == v -> end_campaign(k)
        :: role[k] == LEADER && owner[k] != v && abstains[v] > 0 -> has_led[v] = has_led[v] | 1 << k
        :: else
        fi
    }
    k = 0;
    bound_to[v] = 0;
    vote_left[v] = 0;
#if defined(RIGHT_WALL_CLOCKS)
    floor[v] = highest_used_term; /* P36.12: the time of the start is later than any term */
#elif defined(NO_SNAPSHOTS)
    floor[v] = 0;
#endif
#ifndef NO_QUARANTINE
    quarantine[v] = VOTE /* P36.4 */
#endif
}

/* ---- Time ---- */

#define COUNT_DOWN(timer) timer = (timer > 0 -> timer - 1 : 0)

inline tick() {
    for (k : 0 .. VOTERS - 1) {
        COUNT_DOWN(vote_left[k]);
#ifdef NO_TERMS
        bound_to[k] = (vote_left[k] > 0 -> bound_to[k] : 0);
#endif
        COUNT_DOWN(abstains[k]);
        has_led[k] = (abstains[k] > 0 -> has_led[k] : 0);
        COUNT_DOWN(quarantine[k])
    }
    for (k : 1 .. CAMPAIGNS) {
        COUNT_DOWN(round_left[k]);
        granted[k] = (round_left[k] > 0 -> granted[k] : 0);
        asked[k] = (round_left[k] > 0 -> asked[k] : 0);
        extended[k] = (granted[k] -> extended[k] : 0);
        COUNT_DOWN(lease[k]);
#ifndef LEASE_RESUMES
        if
        :: role[k] == LEADER && lease[k] == 0 -> end_campaign(k) /* P36.22 */
        :: else
        fi
#endif
    }
    k = 0
}

/* ---- All that can happen ---- */

/* The first campaign belongs to voter 0, because the voters are alike. */
#define MAY_BEGIN(v, t) (campaigns < CAMPAIGNS && (campaigns > 0 || v == 0) && t > floor[v])

proctype voter(byte v) {
end:
    do
    :: d_step { MAY_BEGIN(v, 1) -> begin_campaign(v, 1) }
    :: d_step { MAY_BEGIN(v, 2) -> begin_campaign(v, 2) }
    :: d_step { MAY_BEGIN(v, CAMPAIGNS) -> begin_campaign(v, CAMPAIGNS) }
    :: d_step { restarts < RESTARTS -> restart(v) }
    od
}

#define REQUESTS_TO(v)                                                                                                 \
    :: d_step { role[c] != UNUSED && MAY_VOTE(v, c) -> grant(v, c, CANDIDATE, 0) }                                     \
    :: d_step { has_won[c] && MAY_SUPPORT(v, c) -> grant(v, c, LEADER, 0) } /* P36.8 */                                \
    :: d_step { EXTENSION && has_won[c] && MAY_SUPPORT(v, c) -> grant(v, c, LEADER, EXTENSION) }                       \
    :: d_step { ENDS_ABSTENTION(v, c) -> abstains[v] = 0; has_led[v] = 0 }                                             \
    :: d_step { IS_RELEASED_BY(v, c) -> vote_left[v] = 0 }

proctype campaign(byte c) {
end:
    do
    :: d_step { role[c] == CANDIDATE && MAY_VOTE(owner[c], c) -> start_round(c, 0) }
    :: d_step { role[c] == LEADER && MAY_SUPPORT(owner[c], c) -> start_round(c, 0) }
    :: d_step { EXTENSION && role[c] == LEADER && MAY_SUPPORT(owner[c], c) -> start_round(c, EXTENSION) }
    :: d_step { HAS_QUORUM(c) -> count_quorum(c) }
    :: d_step { IS_ACTIVE(c) -> end_campaign(c) }
    :: d_step { role[c] == ENDED && lease[c] > 0 -> lease[c] = 0 } /* the host confirms */
    REQUESTS_TO(0)
    REQUESTS_TO(1)
    REQUESTS_TO(2)
    od
}

init {
    atomic {
        for (k : 0 .. VOTERS - 1) { run voter(k) }
        for (k : 1 .. CAMPAIGNS) { run campaign(k) }
        k = 0
    }
end:
    do
    :: d_step { tick(); skip }
    od
}

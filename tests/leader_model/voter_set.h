/* A model of the voter set, P36.47 to P36.55 of docs/protocol/elections.md. It shares no code with the node.
 * voter_set.c says what it assumes, and search.h explores it. */
#ifndef LEADER_MODEL_VOTER_SET_H
#define LEADER_MODEL_VOTER_SET_H

#include <stddef.h>
#include <stdint.h>

enum { MAX_VOTERS = 5, IDS_PER_VOTER = 3 };

/* The name of a voter is its index. */
enum { A, B, C, D, E, NOBODY };

typedef uint8_t name_set; /* bit v stands for voter v */
typedef uint16_t id_set;  /* bit n * MAX_VOTERS + v stands for the ID of voter v after n stops */

static inline bool has_name(name_set names, unsigned name) {
    return (names & (1U << name)) != 0;
}

static inline unsigned count_names(name_set names) {
    return (unsigned)__builtin_popcount(names);
}

/* Each mutant breaks one rule. */
enum mutant {
    NO_MUTANT,
    CAMPAIGN_SURVIVES_UPDATE,   /* P36.50: a new version or a newly stopped seat does not end a campaign */
    STOP_WITHOUT_FLOOR,         /* P36.50: a newly stopped seat does not raise the floor */
    GRANTS_OLDER_VERSION,       /* P36.50: a request with an older version is granted, and the grant counts */
    NAME_MAKES_HOLDER,          /* P36.51: whoever takes a held seat is its holder */
    HALF_IS_ENOUGH,             /* P36.52: half of the seats need not include the first */
    NO_HOLDER_NEEDED,           /* P36.52: most seats need no holder, however small the quorum is */
    STOP_WITHOUT_WAIT,          /* P36.52: nobody waits for a stopped seat */
    LEADER_NEVER_WAITS,         /* P36.52: a leader does not wait, even if the last vote was for another */
    NO_JOINT_LIST,              /* P36.54: a new list replaces the current list in one step */
    STEP_WITHOUT_COMMIT,        /* P36.54: a step does not wait for the commit */
    COMMIT_WITHOUT_STORING,     /* P36.54: a grant counts for the commit before the voter has stored the version */
    NO_NEW_TERM,                /* P36.54: the set never gets the term of a new leader */
    NEW_TERM_ONLY_AT_FIRST_STEP /* P36.54: the set gets that term only when the leader changes the lists */
};

/* The rules permit some rounds that can give a second leader. elections.md lists them as exceptions. Such a round
 * fails in the model unless the scenario allows it. */
struct exceptions {
    bool bootstrap;       /* exception 1: the set has no held seat */
    bool returned_voters; /* exception 2: the grants take most seats of a list, but include no holder */
};

struct scenario {
    unsigned voters;
    unsigned seats; /* at the start, the first voters hold these seats, and all voters know that */
    unsigned quorum;
    unsigned max_campaigns, max_changes, max_stops, max_crashes, max_delays;
    enum mutant mutant;
    struct exceptions allows;
};

/* ---- The state. It has no padding, so that a search can hash its bytes. ---- */

struct list {
    id_set ids;     /* a seat without an ID is a seat that the leader has added as stopped */
    name_set names; /* empty if there is no list */
    uint8_t first;  /* the name of the first seat. The order of the other seats has no effect */
};

struct voter_set {
    struct list current, next;
    id_set stopped; /* the IDs of the stopped seats of both lists */
    uint8_t term, number;
};

struct record {
    struct voter_set set;
    id_set stopped_id;
    uint16_t floor;
};

/* The latest Vote or Renew that a voter has granted. */
struct vote {
    id_set bound_id;   /* the ID that granted it. Empty once the vote is free */
    uint8_t candidate; /* NOBODY once that campaign has ended */
    bool is_forgotten; /* the voter has crashed or stopped since */
};

enum role : uint8_t { FOLLOWER, CANDIDATE, LEADER };

struct campaign {
    id_set grants;        /* of the current round */
    id_set stored_grants; /* those that count for the commit */
    name_set lease;       /* the voters on whose votes the lease rests */
    enum role role;
    uint8_t term;
    bool is_committed;
};

struct voter {
    struct record record;
    struct record snapshot; /* used only if the scenario has crashes */
    struct record delayed;  /* an earlier record that is still in the network */
    struct campaign campaign;
    struct vote vote;
    id_set id;
};

struct state {
    uint8_t campaigns, changes, stops, crashes, delays;
    uint8_t last_term; /* of the latest leader */
    struct voter voters[MAX_VOTERS];
};

/* ---- All that can happen ---- */

enum action_kind : uint8_t {
    STAND,          /* the voter gets the peer's reply to a PreVote, and begins a campaign. The peer may be itself */
    GET_GRANT,      /* the peer grants the voter's Vote or Renew */
    FINISH_ROUND,   /* the voter counts its grants, and wins or renews its lease */
    ADD_NEXT_LIST,  /* the first step of a change */
    SWITCH_LISTS,   /* the second step: the next list becomes the current list */
    EXPIRE_VOTE,    /* the voter's vote becomes free */
    GET_RECORD,     /* the voter gets the peer's record in a Release, a PreVote, a refused request or a refusal */
    DELAY_RECORD,   /* the voter sends a record that stays in the network */
    GET_OLD_RECORD, /* the voter gets the peer's delayed record */
    STOP,           /* the voter stops its ID. It returns when it next takes part in an action */
    STORE,          /* the voter's host stores its record */
    CRASH           /* the voter restarts from its snapshot */
};
enum { ACTION_KINDS = CRASH + 1 };

struct action {
    enum action_kind kind;
    uint8_t voter, peer;
    struct list list; /* of ADD_NEXT_LIST */
};

enum outcome {
    UNEVENTFUL,
    SUCCESSOR_ELECTED, /* a leader that is not the first */
    CHANGE_COMPLETED,  /* a new current list is committed */
    TWO_LEADERS,
    TERM_DOES_NOT_RISE
};

struct state model_start(const struct scenario *scenario);

/* Returns how many bytes at the start of a state the scenario uses. */
size_t model_state_size(const struct scenario *scenario);

bool model_has_peer(enum action_kind kind);

/* For ADD_NEXT_LIST, the answer does not depend on the list. */
bool model_is_enabled(const struct scenario *scenario, const struct state *state, struct action action);

/* The action must be enabled. */
enum outcome model_apply(const struct scenario *scenario, struct state *state, struct action action);

#endif

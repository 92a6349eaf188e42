/* The census: which other machines a node reaches, and which it misses.
 *
 * Each agent is a machine, also if several agents have one IP address. A program belongs to the machine at its IP
 * address. No network partition separates the members of one machine, so the node's own machine is never counted. */
#ifndef SELKIE_PRIVATE_CENSUS_H
#define SELKIE_PRIVATE_CENSUS_H

#include "selkie/inet.h"

struct selkie_node;
struct selkie_node_member;

/* ---- Members and their machines ---------------------------------------------------------------------------------- */

/* What a member is, according to the latest member data from its address. */
enum selkie_member_kind {
    SELKIE_KIND_UNKNOWN, /* no data has arrived */
    SELKIE_KIND_CLIENT,  /* a program without instances or votes */
    SELKIE_KIND_SERVER,  /* any other program */
    SELKIE_KIND_AGENT    /* it has the option runs_jobs */
};

/* A member of unknown kind is neither an agent nor a program. */
static inline bool selkie_kind_is_program(enum selkie_member_kind kind) {
    return kind == SELKIE_KIND_CLIENT || kind == SELKIE_KIND_SERVER;
}

/* Returns true if two different members with one IP address are on one machine. */
static inline bool selkie_kinds_share_machine(enum selkie_member_kind one, enum selkie_member_kind other) {
    return one != SELKIE_KIND_AGENT || other != SELKIE_KIND_AGENT;
}

/* Returns the kind of the member at this address, which may be this node. */
SELKIE_API enum selkie_member_kind selkie_node_kind_of(const struct selkie_node *node,
                                                       const struct selkie_inet *address);

/* Counts the answers to this node's probes that have come from other machines. */
SELKIE_API uint64_t selkie_node_remote_answer_count(const struct selkie_node *node);

/* Says that this program has a port that the system chose, so that it never returns at its address. If it has no name,
 * instances or votes, the other members then forget it once it has ended and another such program runs on its
 * machine. */
SELKIE_API void selkie_node_announce_free_port(struct selkie_node *node);

/* ---- Counting ---------------------------------------------------------------------------------------------------- */

/* The relation of a node to the other machines. */
enum selkie_contact {
    SELKIE_IN_CONTACT, /* another machine is live */
    SELKIE_CUT_OFF,    /* none is live, and two or more are missing */
    SELKIE_SEARCHING,  /* it has seeds or a snapshot, has met no machine since its start, and is not cut off */
    SELKIE_ALONE       /* none is live, and at most one is missing */
};

/* The members for whose sake a machine is *awaited*. One of unknown kind may be an agent, but has no store. */
enum selkie_census_scope {
    SELKIE_CENSUS_SERVERS, /* all but clients. In a cluster without agents, also clients with the store */
    SELKIE_CENSUS_STORE,   /* of those, the ones with the store. Only a disposable node awaits a disposable one */
    SELKIE_CENSUS_JOBS     /* agents. Programs count nowhere in this scope, so they keep no machine live */
};

/* Zeros are the default. */
struct selkie_census_filter {
    enum selkie_census_scope scope; /* which members are awaited */
    uint64_t recent_us;             /* a failure is *recent* for this long; 0: 15 minutes */
    /* Returns false if a member that is down or absent is not to be awaited. NULL: the scope alone decides. */
    bool (*awaits)(const void *ctx, const struct selkie_node_member *member);
    /* Returns false if an active member is to count as failed just now. NULL: the member list decides. */
    bool (*reaches)(const void *ctx, const struct selkie_inet *address);
    const void *ctx; /* for those functions */
};

/* A machine is *live* if any of its members is alive or suspect, and otherwise *silent*. Members that have left count
 * nowhere. The members of the snapshot count from the first moment, and are *absent* until they return. */
struct selkie_census {
    enum selkie_contact contact; /* the state that follows from the counts */
    uint32_t live;               /* the live machines */
    uint32_t live_servers;       /* of those, the ones that are known to have an agent, instances or votes */
    uint32_t missing; /* the silent machines that are awaited. If the node knows no machine: the silent seeds */

    uint32_t failed;           /* the silent machines on which a member is listed as failed */
    uint32_t recently_failed;  /* of those, the ones with a recent failure */
    uint32_t failed_permanent; /* of those that have failed, the ones with more than disposable clients */
    uint32_t forgotten;        /* the silent machines whose agent or server is forgotten */
    uint32_t silent_clients;   /* the silent machines with only clients and a recent failure, also forgotten ones */

    /* The machines with an absent member that is awaited, and was alive at the stop or had failed recently. */
    uint32_t absent;
    uint32_t vanished;       /* of those, the ones on which such a member was alive */
    uint32_t failed_earlier; /* of the others, the silent ones */

    /* The seeds at which no other member is live. Each entry in the list of seeds is one seed, unless it is `lan` or
     * leads to this node. Of an only entry, each address is a seed. */
    uint32_t unanswered_seeds;

    bool is_own_seed;           /* an entry in that list leads only to this node */
    bool has_met_machine;       /* another machine has been live since this node's start */
    bool expects_machine;       /* a seed or the snapshot says that another machine exists. `lan` does not say that */
    bool has_only_silent_seeds; /* a seed is silent, and the node knows no other machine, not even from its snapshot */

    /* This node's side of a network partition has the majority of the machines, whatever `awaits` says (P45.5 to
     * P45.8). Only the scope SELKIE_CENSUS_JOBS computes it; in the other scopes it is false. */
    bool has_majority;
};

/* Counts the machines. `filter` may be NULL. That takes a pass over all members, unless the node has not changed since
 * the previous call, and both have the same filter without a function. */
SELKIE_API struct selkie_census selkie_node_census(const struct selkie_node *node,
                                                   const struct selkie_census_filter *filter);

/* ---- Questions that usually take no pass over all members -------------------------------------------------------- */

/* Returns true if no other member is live, not even a program on this machine. */
SELKIE_API bool selkie_node_is_only_member(const struct selkie_node *node);

/* Returns true if another machine is live, which is the state SELKIE_IN_CONTACT. */
SELKIE_API bool selkie_node_is_in_contact(const struct selkie_node *node);

/* Returns true if a live machine shows that this machine has its network. Machines with only clients may be containers
 * on this machine. So if several machines are missing, they show it only as a majority. */
SELKIE_API bool selkie_node_has_witness(const struct selkie_node *node);

#endif

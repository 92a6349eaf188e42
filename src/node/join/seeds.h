/* Finding the cluster through seeds.
 *
 * The engine ignores an Announce for another address than its own, and a seed may be reached at several. So each
 * address is first asked who is there, and what it answers gets the Announce. Asking goes on until every address has an
 * answer from an active member.
 *
 * A seed can lead to this node itself: because all nodes have the same list, or because it is the address of a service
 * that reaches one of its members at random. Such an answer joins nothing, so the seed is asked again after long
 * pauses, in which routers forget where it led. */
#ifndef SELKIE_NODE_JOIN_SEEDS_H
#define SELKIE_NODE_JOIN_SEEDS_H

#include "node/join/lan.h"

enum {
    SEED_COMPLAINT_SIZE = 160,
    SEED_TARGETS_MAX = 128, /* addresses of seeds */
    SEED_LAN_MAX = 16,      /* of these: members on the same network */
    SEED_KNOWN_MAX = 5      /* members of the snapshot that are asked at a time */
};

struct seed {
    const char *text; /* as it was written, in seeds.text */
    const char *name; /* what to look up, in seeds.text; NULL: it is an address */
    bool is_source;   /* what is found has ports */
    bool is_lan;      /* all members on the same network; those that answered are its addresses */
    uint16_t port;
    uint32_t lookup;                     /* the number of the one under way; 0: none */
    uint32_t not_found;                  /* how often no address was found since the last one */
    bool was_told;                       /* what was found since then */
    char complaint[SEED_COMPLAINT_SIZE]; /* why the last lookup found nothing; "" otherwise */
    uint64_t silent_at;                  /* when it was first asked in vain; 0: it answered, or left on purpose */
    uint64_t visit_at;                   /* it leads to this node: when it is asked again */
    uint64_t visit_pause_us;
};

/* An address to ask. */
struct target {
    struct selkie_inet address;
    struct selkie_inet member; /* who answered, if `answered` */
    uint64_t token;            /* what the answer has to repeat */
    uint32_t seed;
    uint32_t asked;            /* how often since the last answer */
    uint32_t unjoined_answers; /* how often it answered since it was a member; answers that come together count once */
    bool answered;
    bool left; /* the member there left on purpose, and has not answered since */
};

struct seeds {
    char *text; /* that of all seeds */
    size_t text_size;
    struct seed list[SELKIE_NODE_SEEDS_MAX];
    struct target targets[SEED_TARGETS_MAX + SEED_KNOWN_MAX];
    uint32_t count, target_count;
    uint32_t lookups; /* how many there were */
    uint16_t default_port;
    uint64_t pause_us;
    struct lan lan;
};

/* See selkie_node_join. */
int seeds_join(selkie_node *node, const char *given);

/* The deadline: ask all that are missing. */
void seeds_ask(selkie_node *node);

/* Asks again soon, because the network may have changed. */
void seeds_hurry(selkie_node *node);

/* The same if this notification says that we are alone or lost a seed. */
void seeds_notify(selkie_node *node, const struct selkie_notification *notification);

/* A member answered with this token. Returns false if no seed was asked with it. */
bool seeds_receive(selkie_node *node, uint64_t token, const struct selkie_inet *member);

/* A member on the same network answered from this address. */
void seeds_meet(selkie_node *node, const struct selkie_inet *address);

void seeds_free(selkie_node *node);

#endif

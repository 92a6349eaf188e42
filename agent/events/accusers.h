/* Tracks the accusers of suspect and failed members: the members whose probes went unanswered. */
#ifndef SELKIE_AGENT_EVENTS_ACCUSERS_H
#define SELKIE_AGENT_EVENTS_ACCUSERS_H

#include "base/hash_table.h"
#include "base/list.h"
#include "cli/json.h"
#include "selkie/node.h"

enum { ACCUSERS_MAX = 4 };

/* The first accuser raised the suspicion, and the others confirmed it. */
struct accusers {
    struct selkie_inet members[ACCUSERS_MAX];
    uint8_t count;
};

/* Starts zero-initialized. */
struct accused_list {
    struct list members; /* oldest first */
    struct hash_table by_address;
};

/* Tracks a membership change. Call this after the change has been delivered to everyone who needs the accusers. */
void accusers_follow(struct accused_list *list, enum selkie_node_change change,
                     const struct selkie_node_member *member);

/* Returns NULL if nobody accused the member. Valid until the next change. */
const struct accusers *accusers_of(const struct accused_list *list, const struct selkie_inet *address);

/* Sets `suspected_by` and `confirmed_by` of a member. `accusers` is NULL if nobody accused it. */
void accusers_describe(const struct accusers *accusers, json_t *member);

void accusers_clear(struct accused_list *list);

#endif

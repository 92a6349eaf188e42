/* Who got no answer from members that are suspect or failed. */
#ifndef SELKIE_AGENT_EVENTS_ACCUSERS_H
#define SELKIE_AGENT_EVENTS_ACCUSERS_H

#include "cli/json.h"
#include "selkie/node.h"

enum { ACCUSERS_MOST = 4 };

/* The first one suspected the member, and the others confirmed that. */
struct accusers {
    struct selkie_inet members[ACCUSERS_MOST];
    uint8_t count;
};

struct accused_member {
    struct selkie_inet address;
    struct accusers accusers;
};

/* It begins with all bytes 0. */
struct accused_list {
    struct accused_member *members;
    size_t count, room;
};

/* Follow a change that the host of the node is told. Call this after all who want to know the accusers were told. */
void accusers_follow(struct accused_list *list, enum selkie_node_change change,
                     const struct selkie_node_member *member);

/* Returns NULL if nobody accused the member. Valid until the next change. */
const struct accusers *accusers_of(const struct accused_list *list, const struct selkie_inet *address);

/* Set `suspected_by` and `confirmed_by` of a member. NULL: nobody accused it. */
void accusers_describe(const struct accusers *accusers, json_t *member);

void accusers_clear(struct accused_list *list);

#endif

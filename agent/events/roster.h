/* The membership as handlers and monitors have seen it. The roster turns the node's changes into events, so that a
 * consumer ends up with the true membership whether it keys members by name or by address:
 * - When a member is gone and another member has the same name, the other member joins again afterwards: MOVED.
 * - When a member starts with a new name at an address that was in use, the previous member is gone from there.
 * - A member whose name has not arrived inherits the name of the previous member at its address. If a different name
 *   arrives later, it is a different member. Without a previous member, it joins without a name, and again with it.
 * - An update that changes nothing is not delivered. The start and end of maintenance are updates.
 * - Service events follow the event of their member. When a member is gone, so are its services. */
#ifndef SELKIE_AGENT_EVENTS_ROSTER_H
#define SELKIE_AGENT_EVENTS_ROSTER_H

#include "selkie/node.h"

struct known_member {
    struct selkie_inet address;
    char *name, *tags, *services; /* as in selkie_node_member */
    bool is_self;
    bool has_joined; /* a join was delivered. Only Serf handlers receive the join of their own member */
};

/* The present members, in the order in which they joined. */
struct roster {
    struct known_member *members;
    size_t count, capacity;
};

/* A change to one service instance of a member. */
struct service_change {
    struct selkie_node_instance instance;
    bool is_gone; /* the member no longer offers the instance */
};

/* `service_change` is NULL unless the change is SERVICES. */
typedef void roster_deliver_cb(void *context, enum selkie_node_change change, const struct selkie_node_member *member,
                               const struct service_change *service_change);

/* Applies a change, and passes the resulting changes to `deliver`: none, one or several. The first update of the local
 * member only records its tags. */
void roster_follow(struct roster *roster, enum selkie_node_change change, const struct selkie_node_member *member,
                   roster_deliver_cb *deliver, void *context);

/* Describes a present member. Valid until the next change. */
struct selkie_node_member roster_describe(const struct known_member *known);

/* Delivers all services of a present member. */
void roster_deliver_services(const struct selkie_node_member *member, roster_deliver_cb *deliver, void *context);

void roster_clear(struct roster *roster);

#endif

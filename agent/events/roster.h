/* Turns the changes of the catalog into events, so that a consumer ends up with the true membership whether it keys
 * members by name or by address:
 * - When a member is gone and another member has the same name, the other member joins again afterwards: MOVED.
 * - When a member starts with a new name at an address that was in use, the previous member is gone from there.
 * - A member whose name has not arrived inherits the name of the previous member at its address. If a different name
 *   arrives later, it is a different member. Without a previous member, it joins without a name, and again with it.
 * - An update that changes nothing is not delivered. The start and end of maintenance are updates.
 * - Service events follow the event of their member. When a member is gone, so are its services.
 * - An instance with a port goes by its endpoint. The late arrival of its ID must not look like a removal.
 *
 * Serf's handlers often append a line for each join, and delete lines by name. So for them:
 * - A member that restarts before it is gone does not join again. If its tags differ, that is an update.
 * - A name that is in use is not forgotten, so its member need not join again.
 * - A member without a name goes by its address. It leaves under that name before its real name is used. */
#ifndef SELKIE_AGENT_EVENTS_ROSTER_H
#define SELKIE_AGENT_EVENTS_ROSTER_H

#include "agent/catalog/catalog.h"
#include "agent/events/event.h"

/* It has no state: what consumers know is what the catalog had before a change. */
struct roster {
    const selkie_node *node;
    const struct catalog *catalog;
    bool announces_self; /* only Serf handlers receive the join of their own member */
    agent_event_cb *deliver;
    agent_event_cb *deliver_to_serf; /* gets the events that are only for Serf's handlers; may be NULL */
    void *context;
};

/* Delivers the events of a change: none, one or several. */
void roster_follow(const struct roster *roster, const struct catalog_change *change);

/* For a new consumer: delivers the live members and their instances, starting with this member. */
void roster_replay(const struct roster *roster);

#endif

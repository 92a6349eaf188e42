/* The members as handlers and monitors know them. It turns changes of the node into what they are told, so that whoever
 * goes by names ends with the truth, and whoever goes by addresses, too:
 *
 * - When a member is gone and another one has its name, that one joins once more, after it: MOVED.
 * - When a member starts with another name at an address that was in use, the one before has left it.
 * - If the name of a member did not arrive, it has that of the one before at its address. Another name that comes later
 *   is another member.
 * - An update without a change is not told.
 * - After what happened to a member comes what happened to its services. Those of a member that is gone are gone, too. */
#ifndef SELKIE_AGENT_EVENTS_ROSTER_H
#define SELKIE_AGENT_EVENTS_ROSTER_H

#include "selkie/node.h"

struct known_member {
    struct selkie_inet address;
    char *name, *tags, *services; /* as in selkie_node_member */
    bool is_self;
    bool has_joined; /* as far as was told. Only Serf's handlers hear that their own member joined */
};

/* Those that are there, in the order in which they joined. */
struct roster {
    struct known_member *members;
    size_t count, room;
};

/* What happened to a service of a member. */
struct service_news {
    struct selkie_node_service service;
    bool is_gone; /* the member does not offer it any more */
};

/* `news`: NULL unless the change is SERVICES. */
typedef void roster_teller(void *context, enum selkie_node_change change, const struct selkie_node_member *member,
                           const struct service_news *news);

/* Follow a change, and pass what is to be told to `tell`: nothing, or one change or several. The first update of this
 * member itself only tells its tags. */
void roster_follow(struct roster *roster, enum selkie_node_change change, const struct selkie_node_member *member,
                   roster_teller *tell, void *context);

/* Describe a member that is there. Valid until the next change. */
struct selkie_node_member roster_describe(const struct known_member *known);

/* Tell of all services of a member that is there. */
void roster_tell_services(const struct selkie_node_member *member, roster_teller *tell, void *context);

void roster_clear(struct roster *roster);

#endif

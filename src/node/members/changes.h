/* What the host is to be told of members. It is kept until the engine has returned, so that the host may make calls
 * from its callback.
 *
 * A member that joins or restarts is announced when its name and tags are here, which takes a moment longer.
 *
 * If there is no memory to keep a change, the host is told later how members differ from what it knows. */
#ifndef SELKIE_NODE_MEMBERS_CHANGES_H
#define SELKIE_NODE_MEMBERS_CHANGES_H

#include "selkie/node.h"

/* A copy of a member's data. */
struct copied {
    void *bytes; /* NULL: it has none */
    size_t size;
};

struct change {
    enum selkie_node_change change;
    struct selkie_node_member member; /* it points to the copies */
    struct copied data, former_data;
};

/* What the host knows about a member. */
struct reported_member {
    unsigned status;      /* 1 + its status; 0: the host does not know the member */
    uint32_t labels_hash; /* of its name and tags */
    uint32_t services_hash;
    uint64_t generation;
    bool waits_for_data; /* it has joined or restarted, which is reported when its data arrives */
    uint64_t waits_since;
};

struct changes {
    struct change *items;
    size_t first, end; /* of those that wait */
    uint32_t room;
    bool has_gaps;         /* some were not kept */
    uint64_t data_came_at; /* the last data that a member waited for */
};

/* The engine's notification. */
void changes_notify(selkie_node *node, const struct selkie_notification *notification);

/* A member of the run before did not come back. `is_news`: the host was not told of that in that run. */
void changes_add_absent(selkie_node *node, const struct selkie_member *member, bool is_news);

/* The deadline: announce those whose data did not come, and what was not kept. */
void changes_announce(selkie_node *node);

/* The deadline: members with the name of this node that are still there are no former process of it. */
void changes_check_name(selkie_node *node);

/* Tells the host the first that waits. Returns false if there is none. */
bool changes_deliver(selkie_node *node);

void changes_free(selkie_node *node);

#endif

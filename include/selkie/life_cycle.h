/* The life cycle of a node. selkie/node.h includes this file.
 *
 *               selkie_node_join            a seed answered
 *     ALONE ----------------------> JOINING ---------------> JOINED        any state --> LEAVING --> LEFT
 *      ^ ^                             |                      ^  |                selkie_node_leave
 *      | +------ join_timeout_us ------+                      |  |
 *      +<------------------ other members come and go ------->+--+
 *
 * A joining node does not know the other members yet, and would own every key. So its messages and requests for owners
 * wait until it has joined or is alone, and so do its messages to all and its events. A request that has no receiver
 * waits until a seed has answered. host.state_changed reports each change.
 *
 * It also reports JOINED again, 2 s after this node has learned that other members had declared it failed, and 2 s
 * after a pause of a minute or more. So at each JOINED, the program may have missed messages to all and events. Discard
 * what they keep up to date, such as a cache, and start work that must run only once at the first JOINED only.
 *
 * Members that start together can meet each other, as seeds or through their snapshots, before the running cluster
 * answers. That is likely if the round trip to that cluster takes over 5 ms, or if its seed's name takes 30 ms to
 * resolve. Packet loss can cause it too. Such members are JOINED with an incomplete list, and a first message to all
 * misses the other members. So wait for the peers that you expect, or give new members only seeds that already run. */
#ifndef SELKIE_LIFE_CYCLE_H
#define SELKIE_LIFE_CYCLE_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;

/* The states of the diagram above. */
enum selkie_node_state {
    SELKIE_NODE_STATE_ALONE,   /* it knows no other live member. It keeps trying its seeds, if it has any */
    SELKIE_NODE_STATE_JOINING, /* it waits for a seed other than itself, or for a member of its snapshot */
    SELKIE_NODE_STATE_JOINED,  /* it knows other live members, with their names and tags */
    SELKIE_NODE_STATE_LEAVING, /* since selkie_node_leave */
    SELKIE_NODE_STATE_LEFT     /* host.left follows */
};

/* The limit of join_timeout_us in struct selkie_node_options. */
#define SELKIE_NODE_JOIN_TIMEOUT_MAX SELKIE_S(3600)

/* Returns the state of a node. A new node is alone. */
SELKIE_API enum selkie_node_state selkie_node_get_state(const selkie_node *node);

/* Returns the name of a state ("joining"): static, never NULL. */
SELKIE_API const char *selkie_node_state_name(enum selkie_node_state state);

/* Gives up this node's keys and its leadership, or takes them again. Call it when your program has stopped reading what
 * the node delivers, and when it reads again. Senders pass its unconfirmed messages and open requests on to the next
 * owners, though it may still handle them later. It keeps the keys that no available member can own. LEAVING,
 * TOO_LARGE (it needs up to 5 bytes of member data), NO_MEMORY. */
SELKIE_API int selkie_node_set_available(selkie_node *node, bool is_available) SELKIE_CHECK;

/* Returns how many messages, requests, responses, answers and events of this node are still on their way, plus those
 * that were lost or, if they are messages, rejected since selkie_node_leave. Earlier losses do not count. An incoming
 * request that still waits for its response does. If it is 0 in host.left, everything was delivered.
 *
 * It is at least 1 if this node has sent an event or a message to all, has never met another member, and expects
 * another machine because of its seeds or its snapshot. The seed `lan` expects no machine. It is also at least 1 if
 * the node has sent an event just before its leave, and no member has answered the leave; or if it has no file for the
 * store, and no member that stays has confirmed the writes of the last 30 s, which its leave hands over. */
SELKIE_API uint64_t selkie_node_undelivered(const selkie_node *node);

#ifdef __cplusplus
}
#endif
#endif

/* Who asks for the identity of the member at an address, and Me is the reply: section 31 of docs/protocol.md.
 *
 * They are used to contact seeds (join/seeds.h), to ask whether an absent member has left (join/absent.h), for
 * pings, and for the loss test (impairment/loss_test.h). Me echoes a token, which tells these uses apart. */
#ifndef SELKIE_NODE_TRANSPORT_WHO_H
#define SELKIE_NODE_TRANSPORT_WHO_H

#include "selkie/node.h"

/* Sends Who. `absent`: also ask whether this member has left; may be NULL. */
void who_ask(selkie_node *node, const struct selkie_inet *to, uint64_t token, const struct selkie_inet *absent);

/* Sends Who in a payload of the maximum size. `pads_reply`: asks for a Me of that size too. */
void who_ask_full_size(selkie_node *node, const struct selkie_inet *to, uint64_t token, bool pads_reply);

/* Handles Who. */
void who_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

struct who_answer {
    uint64_t token;
    struct selkie_inet member;
    struct selkie_inet left; /* with has_left: the absent member, which left */
    bool has_left;
};

/* Parses Me. Returns false if it is malformed. */
bool who_read(struct who_answer *answer, const void *payload, size_t size);

/* See selkie_node_ping and selkie_node_ping_full_size. */
int who_ping(selkie_node *node, const struct selkie_inet *address, bool is_full_size);

/* Handles a reply. Does nothing unless the token is that of a ping. */
void who_receive_ping_reply(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif

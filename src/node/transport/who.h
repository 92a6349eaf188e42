/* The question who is at an address, and its answer: Who and Me in section 31 of docs/protocol.md.
 *
 * It finds seeds (join/seeds.h), measures round-trip times (ping.h), and asks whether an absent member left (join/absent.h). The
 * answer repeats a token, which tells them apart. */
#ifndef SELKIE_NODE_TRANSPORT_WHO_H
#define SELKIE_NODE_TRANSPORT_WHO_H

#include "selkie/node.h"

/* Asks who is at an address. `absent`: also ask whether this member left; or NULL. */
void who_ask(selkie_node *node, const struct selkie_inet *to, uint64_t token, const struct selkie_inet *absent);

/* Answers a question. */
void who_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);

struct who_answer {
    uint64_t token;
    struct selkie_inet member;
    struct selkie_inet left; /* with has_left: the absent member, which left */
    bool has_left;
};

/* Returns false if the answer is malformed. */
bool who_read(struct who_answer *answer, const void *payload, size_t size);

/* See selkie_node_ping. */
int who_ping(selkie_node *node, const struct selkie_inet *address);

/* Handles a reply. Does nothing unless the token is that of a ping. */
void who_receive_ping_reply(selkie_node *node, uint64_t token, const struct selkie_inet *member);

#endif

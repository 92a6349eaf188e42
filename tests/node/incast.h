/* The hub of a crowd (common/crowd.h) sends a query, and all members answer.
 *
 * The asker, the answers, their encryption, acks and retransmissions are real. The members know only the hub, so two
 * things are supplied from outside. The query reaches each member within 5 ms, as gossip does on a LAN. And each member is
 * told the number of targets, which it would otherwise take from its member list. The hub has already exchanged datagrams
 * with every member, so nobody needs a handshake, unless the caller says so. */
#ifndef INCAST_H
#define INCAST_H

#include "common/crowd.h"

struct incast {
    struct crowd crowd;
    bool spreads_answers; /* otherwise the members answer at once, as in version 0.2 */

    /* The results of the latest query. */
    unsigned answers, silent;
    uint64_t duration_us;
    bool has_ended;
};

/* Starts the hub, which is named "hub" and answers queries, and `count` members. `key` may be NULL. */
void incast_init(struct incast *incast, unsigned count, const unsigned char *key, uint64_t seed);

/* Runs a query to all members until it ends. */
void incast_query(struct incast *incast, uint64_t timeout_us);

/* Hands a query to a node, as gossip does. `names` and `tags` are those of struct selkie_node_query. */
void incast_deliver(selkie_node *node, const struct selkie_inet *asker, uint64_t id, const char *names,
                    const char *tags, uint64_t timeout_us);

/* Makes the hub forget the sessions of all members, so that each answer needs a handshake first. */
void incast_forget_sessions(struct incast *incast);

void incast_free(struct incast *incast);

#endif

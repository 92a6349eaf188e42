/* Leader election, as the rest of the node sees it: the calls of selkie/leader.h, the payloads, and what the host is told.
 * Read election.h for the roles, and vote.h for why leases never overlap. */
#ifndef SELKIE_NODE_LEADER_LEADER_H
#define SELKIE_NODE_LEADER_LEADER_H

#include "node/leader/election.h"
#include "node/leader/known.h"
#include "node/leader/round.h"
#include "node/leader/terms.h"
#include "node/leader/turn.h"
#include "node/leader/vote.h"

/* A vote that was cast, and whose reply waits until the snapshot is stored. */
struct deferred_reply {
    uint64_t campaign; /* 0: there is none */
    uint64_t token;
    struct selkie_inet to;
};

struct leader {
    bool can_lead;
    uint32_t quorum; /* 0: none is set */
    bool is_quorum_too_small;
    struct election election;
    struct round round;
    struct turn turn;
    struct vote vote;
    struct deferred_reply deferred;
    struct terms terms;
    struct known_leader known;
    uint64_t publish_at;            /* after the member data could not be changed: when to try again */
    struct selkie_node_leader told; /* the leader that the host knows; term 0: none */
};

void leader_init(selkie_node *node);
void leader_free(selkie_node *node);

/* See selkie_node_set_can_lead and selkie_node_raise_term. */
int leader_set(selkie_node *node, bool can_lead, uint32_t quorum);
int leader_raise_term(selkie_node *node, uint64_t term);

/* Follows the engine. */
void leader_notify(selkie_node *node, const struct selkie_notification *notification);

/* This process was paused for so long. */
void leader_paused(selkie_node *node, uint64_t duration_us);

/* This node has got another address. */
void leader_moved(selkie_node *node);

/* Handlers of payloads: see transport/payloads.h. */
void leader_receive_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                            size_t size);
void leader_receive_reply(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload, size_t size);
void leader_receive_legacy_request(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                   size_t size);
void leader_receive_legacy_reply(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                                 size_t size);

/* At the end of a call: tells the host if the leader has changed, and then the other members. Returns false if the host
 * was not called. */
bool leader_deliver(selkie_node *node);

#endif

/* Members on the same network, for the seed `lan`.
 *
 * The node sends a question to all machines there. It names nobody, so few of the members that hear it answer. They send
 * a challenge (transport/handshake.h), because the question may be a recorded one. A member that then shows that it lives is asked like
 * any seed. The question has more bytes than all answers together. */
#ifndef SELKIE_NODE_JOIN_LAN_H
#define SELKIE_NODE_JOIN_LAN_H

#include "node/transport/envelope.h"

enum { LAN_QUESTIONS = 4, LAN_ANSWERS = 16 };

struct lan {
    bool is_on;                        /* there is such a seed */
    uint64_t questions[LAN_QUESTIONS]; /* the counters of the last ones */
    uint64_t session;                  /* in which they were sent */
    uint32_t asked;                    /* how many there were */
    uint64_t answered[LAN_ANSWERS];    /* the sessions of those that answered the last one; 0: nobody */
    uint32_t answers;
    uint32_t heard; /* questions of others since then */
    uint64_t heard_since;
};

/* Asks all machines on the network. Returns why that is not possible now, a static text, or NULL. */
const char *lan_ask(selkie_node *node);

/* Answers the question of another node, or leaves that to others. */
void lan_receive(selkie_node *node, const struct selkie_inet *from, const struct opened *question);

/* Looks whether a datagram answers a question of ours. Call it before handshake_admit. */
void lan_note_answer(selkie_node *node, const struct opened *opened);

/* Returns true once for each member that answered, when it has shown that it lives, at this address. Call it after
 * handshake_admit. */
bool lan_has_met(selkie_node *node, const struct selkie_inet *from, const struct opened *opened);

#endif

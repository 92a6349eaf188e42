/* Which packets were received already: for each sender its session, the highest counter, and a window behind that.
 *
 * A session is at the address where its sender showed that it receives packets. There is one session at an address: the
 * latest. So packets that were recorded before a restart have no effect after it. */
#ifndef SELKIE_NODE_TRANSPORT_REPLAY_WINDOW_H
#define SELKIE_NODE_TRANSPORT_REPLAY_WINDOW_H

#include "selkie/node.h"

enum { SESSION_WINDOW = 1024 };

struct session {
    uint64_t id;
    uint64_t base;    /* of packets up to this counter, greetings excepted, we do not know whether they came before */
    uint64_t highest; /* counter */
    uint64_t used_at;
    struct selkie_inet address;         /* where it is; port 0: another session is there now */
    struct session *next;               /* in the list of its address */
    uint64_t seen[SESSION_WINDOW / 64]; /* bit counter % SESSION_WINDOW: it came, of the last SESSION_WINDOW counters */
};

struct sessions {
    struct session **table; /* by id, which is random; what is taken is followed by the next free place */
    struct session **lists; /* by the hash of the address; they follow the table in memory */
    uint32_t room;          /* of both: a power of two, or 0 */
    uint32_t count;
};

struct session *sessions_find(const struct sessions *sessions, uint64_t id);

/* Remembers a session from the packet after this one on. Returns NULL if there is no memory. */
struct session *sessions_add(selkie_node *node, uint64_t id, uint64_t base);

/* Returns the session at an address, or NULL. */
struct session *sessions_at(const struct sessions *sessions, const struct selkie_inet *address);

/* The sender of a session receives packets at this address. Whichever session was there is not there any more. */
void sessions_place(struct sessions *sessions, struct session *session, const struct selkie_inet *address);

/* Forgets one of those that were not used for long, if there are more than `most`. Returns false if there are not. */
bool sessions_trim(selkie_node *node, uint32_t most);

/* Returns true if a packet came before, or is too old to know. */
bool session_has(const struct session *session, uint64_t counter);

/* Notes that a packet came. Returns false if it came before, or is too old to know. */
bool session_take(struct session *session, uint64_t counter);

void sessions_free(selkie_node *node);

#endif

/* Replay protection: for each sender's session, the highest counter and a sliding window of the counters below it, as
 * in IPsec (RFC 4303, section 3.4.3). handshake.h decides which sessions are added.
 *
 * A session is bound to the address at which its sender has proved that it receives datagrams. Only the latest session
 * is bound to an address, so datagrams that were recorded before a restart have no effect after it. */
#ifndef SELKIE_NODE_TRANSPORT_REPLAY_WINDOW_H
#define SELKIE_NODE_TRANSPORT_REPLAY_WINDOW_H

#include "selkie/node.h"

enum { SESSION_WINDOW = 1024 };

struct session {
    uint64_t id;
    uint64_t base;    /* counters up to this one predate the handshake, and may be replays */
    uint64_t highest; /* counter */
    uint64_t used_at;
    struct selkie_inet address;         /* port 0: another session has taken over the address */
    struct session *next;               /* in the bucket of its address */
    uint64_t seen[SESSION_WINDOW / 64]; /* bitmap of the window, by counter % SESSION_WINDOW */
};

struct sessions {
    struct session **table;   /* by id, which is random; linear probing */
    struct session **buckets; /* by the hash of the address; in the same allocation as the table */
    uint32_t capacity;        /* of both: a power of two, or 0 */
    uint32_t count;
};

struct session *sessions_find(const struct sessions *sessions, uint64_t id);

/* Adds a session whose window starts after the counter `base`. Returns NULL if there is no memory. */
struct session *sessions_add(selkie_node *node, uint64_t id, uint64_t base);

/* Returns the session that is bound to an address, or NULL. */
struct session *sessions_at(const struct sessions *sessions, const struct selkie_inet *address);

/* Binds a session to an address, and unbinds the previous session there. */
void sessions_bind(struct sessions *sessions, struct session *session, const struct selkie_inet *address);

/* If there are more than `maximum` sessions, evicts a rarely used one and returns true. */
bool sessions_evict(selkie_node *node, uint32_t maximum);

/* Returns true if the counter has been seen, or is below the window. */
bool session_is_replay(const struct session *session, uint64_t counter);

/* Marks a counter as seen. Returns false if it is a replay. */
bool session_accept(struct session *session, uint64_t counter);

void sessions_free(selkie_node *node);

#endif

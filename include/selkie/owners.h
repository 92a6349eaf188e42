/* Sharding: which member owns a key, by rendezvous hashing. selkie/node.h includes this file.
 *
 * Each key has one owner. Members with the same member list compute the same owner, without communication. When a
 * member joins or fails, only its own share of the keys moves. A suspect member keeps its keys:
 *
 *     struct selkie_inet owner;
 *     if (selkie_node_owners(node, "user:42", 7, "service=cache", &owner, 1) == 1)
 *
 * selkie_node_send_to_owner (selkie/messages.h) sends a message to the owner. */
#ifndef SELKIE_OWNERS_H
#define SELKIE_OWNERS_H

#include "selkie/inet.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct selkie_node selkie_node;
struct selkie_node_member;

/* The maximum number of owners that one call returns. */
#define SELKIE_NODE_OWNERS_MAX 16u

/* Writes the addresses of up to `count` owners of a key: the current owner, and then its successors in failover order.
 * Returns their number, at most SELKIE_NODE_OWNERS_MAX. This node can be one of them.
 *
 * `among` filters the members that can own keys. Pass the same filter everywhere:
 *   service=web   members with this service, while it passes its health checks and is not draining
 *   service=a.web the same, but only an instance with the tag `a` counts, as in DNS
 *   role=cache    members with this tag
 *   role          members with this tag, whatever its value
 *   NULL or ""    all members
 *
 * Members that accept messages rank before members that do not, such as agents. In each of the two groups, unavailable
 * and impaired members come last. A member's tag `weight`, 0 to 100, sets its relative share of the keys. The default
 * is 1. A program that has turned its messages off with selkie_node_set_accepts_messages also ranks all programs before
 * the agents, so that such programs can share out work.
 *
 * Keys stay with an address, or with the tag `owner-id` if the member has it. Of two candidates with the same ID, the
 * later generation counts, which is the process that started later if the wall clocks are roughly right.
 *
 * The result follows from the members that this node knows now, which are few while it is joining. host.owners_changed
 * tells when it may have changed.
 *
 * A lookup takes time in proportion to the sum of the candidates' weights. The node caches the candidates of 8 filters,
 * with about 100 bytes for each candidate. A lookup that has to fill the cache takes 30 times as long. */
SELKIE_API size_t selkie_node_owners(const selkie_node *node, const void *key, size_t key_size, const char *among,
                                     struct selkie_inet *owners, size_t count);

/* Returns this node's *tenure* of a key, which is never 0. Store it with the key's state, and discard that state when
 * a request for the key has another tenure. It changes when the key comes back from another member. It changes for all
 * keys when this node was paused, unavailable or considered failed, and host.owners_changed follows. It stays when the
 * key moves away, so that a handover can check it. A tenure is a local number, and no lease: each side of a network
 * partition has an owner. Tenures of different members are not comparable. Tenures do not repeat, so a program can keep
 * its state while it stops its node and starts another.
 *
 * It needs the option `owns_among`; without that, each call returns a new number. With the option, the host must have
 * `request`, and gets a request for a key only while this node owns the key with that filter. Other requests for keys
 * go back to their requesters, which try again. So they all must have this filter as their `among`. With another
 * filter, they can end with DEADLINE, and the requester logs both filters. Messages have no tenure, and can reach a
 * node that no longer owns their key.
 *
 * A request has the tenure that this function returns during host.request. If you handle it later, keep that number.
 * Outside a callback, this function can call callbacks.
 *
 * To hand state over, scan your entries after host.owners_changed, and send those of other owners in requests:
 * - Any change of a member can cause that callback, whatever your filter is, even a new tag on a client. So run one
 *   scan at a time, and scan again if the callback has come meanwhile. On an event loop, yield regularly during a scan.
 * - If an entry's stored tenure differs from the result of this function, another member may have owned the key since,
 *   and the value may be outdated.
 * - Keep many requests open, or the handover moves only one entry per round trip. Limit their number too, or they fill
 *   max_outgoing_bytes, and your other requests fail with BUSY. If a move fails with BUSY, keep the entry, and try
 *   again when responses have arrived, as examples/cache.c does. */
SELKIE_API uint64_t selkie_node_tenure(selkie_node *node, const void *key, size_t key_size);

/* Like selkie_node_owners, for a job of `selkie run`. Only members with the option `runs_jobs`, such as agents, can own
 * jobs. *alive is set to the number of members
 * that can own the job and are considered alive, which members beyond a new network partition still are. */
SELKIE_API size_t selkie_node_job_owners(const selkie_node *node, const void *job, size_t job_size, const char *among,
                                         struct selkie_inet *owners, size_t count, size_t *alive);

/* Returns true if selkie_node_job_owners counts this member as a candidate: it is alive or suspect, runs jobs, matches
 * `among`, and has a weight above 0. For a quorum, count the candidates that answer selkie_node_ping. */
SELKIE_API bool selkie_node_can_own_jobs(const selkie_node *node, const struct selkie_node_member *member,
                                         const char *among);

#ifdef __cplusplus
}
#endif
#endif

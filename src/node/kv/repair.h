/* Anti-entropy, for network paths that fail while both their members are alive. Every few seconds a member sends its
 * digest to a random member, which opens a temporary link if its own digest differs (P39.17).
 *
 * The *digest* is the sum of the hashes of the visible entries. A *source* is a synced member that is not stalled. A
 * *stalled* member refuses updates because its store is full. A *round* opens a link to each stalled member in turn. */
#ifndef SELKIE_NODE_KV_REPAIR_H
#define SELKIE_NODE_KV_REPAIR_H

#include "selkie/node.h"

struct kv_repair {
    uint64_t send_at;
    uint64_t repaired_at;       /* when we last opened a link because of a digest */
    uint64_t paused_until;      /* we neither send nor follow digests before that */
    uint64_t next_round_at;     /* when we may begin the next round of links to the stalled members */
    uint64_t pause_us;          /* before that time */
    uint64_t refusals;          /* kv_replays_refused, when we last opened such a link */
    struct selkie_cursor round; /* the members that the round has passed */
    bool is_in_round;
};

void kv_repair_init(selkie_node *node);

/* Pauses digests after we have refused this many bytes without stalling, because each repair would transfer them
 * again. */
void kv_repair_pause(selkie_node *node, uint64_t refused_bytes);

/* Timer. */
void kv_repair_run(selkie_node *node);

/* A handler of payloads: see transport/payloads.h. */
void kv_repair_receive_digest(selkie_node *node, const struct selkie_inet *from, const unsigned char *payload,
                              size_t size);

/* Call this when an update or a mark that should have come from our parent has not. Reopens the link to the parent if
 * that link has been silent. */
void kv_repair_check_parent(selkie_node *node);

#endif

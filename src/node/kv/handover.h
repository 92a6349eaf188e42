/* The *handover*: before a member leaves, it makes sure that its recent writes outlast it, or reports that they may not
 * (P39.30, P39.31). It runs as a wait that the host does not see.
 *
 * Normally all members confirm the writes. If one is silent, a member that stays is enough. That member may then have
 * the only copy, and may leave soon too. So the leaver asks it to *take over* the writes: its own leave then has a
 * handover, as if it had just written. */
#ifndef SELKIE_NODE_KV_HANDOVER_H
#define SELKIE_NODE_KV_HANDOVER_H

#include "selkie/node.h"

struct kv_handover {
    uint64_t taken_over_until; /* until then, our leave has to hand over the writes of another member */
    uint64_t number;           /* of the mark that the members have to confirm; 0: no handover is running */
    uint64_t began_at;         /* of the running handover */
    bool follows_failure;      /* a store has failed recently */
    bool has_failed;           /* it has ended, and no member that stays has confirmed */
    struct selkie_inet linked; /* the member to which we have opened a direct link */
};

/* Returns true if our leave needs a handover. */
bool kv_handover_is_needed(const selkie_node *node);

/* Raises our mark, and returns its number. */
uint64_t kv_handover_begin(selkie_node *node);

/* Timer, while the handover runs. */
void kv_handover_run(selkie_node *node);

/* Returns true if the leave can go on. `is_confirmed`: an ordinary wait would succeed now. */
bool kv_handover_is_over(selkie_node *node, bool is_confirmed);

/* Warns if the writes may not outlast us. */
void kv_handover_end(selkie_node *node);

/* A member that leaves has asked us to take over its writes. */
void kv_handover_take_over(selkie_node *node);

/* Returns true if no member that stays has confirmed the writes of our handover, and we have no file for them. */
bool kv_handover_may_lose_writes(const selkie_node *node);

#endif

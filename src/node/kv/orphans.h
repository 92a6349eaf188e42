/* What a change of the credential, the keys or the revocations does to the store, and endorsing (P43.8 to P43.12).
 * tests/kv_model checks these rules exhaustively.
 *
 * An *orphan* is a record without a valid signer, on a member that accepts only signed records. To *endorse* a record
 * is to sign a copy of it with our certificate, so that it is valid again. A *review* goes through the ephemeral
 * entries after a change of trust, a few in each run of the timers. */
#ifndef SELKIE_NODE_KV_ORPHANS_H
#define SELKIE_NODE_KV_ORPHANS_H

#include "node/kv/entries.h"

/* What the store depends on, apart from the revocations. */
struct kv_trust_state {
    uint64_t authorities; /* the sum of their IDs */
    uint64_t own_id;      /* of our certificate; 0: there is none */
    bool accepts_unsigned;
};

struct kv_review {
    struct kv_trust_state state; /* at the last review */
    bool is_running;             /* it goes through the ephemeral entries */
    bool lacks_memory;           /* for our own entries from retry_from on */
    struct kv_cursor cursor, retry_from;
};

void kv_review_init(selkie_node *node);

/* Timer. */
void kv_review_run(selkie_node *node);

/* Returns true if a record is an orphan that loses even to an earlier valid record, which has `time`. */
bool kv_orphan_yields(const selkie_node *node, const struct kv_signer *signer, uint64_t orphan_time, uint64_t time);

/* See selkie_node_kv_endorse. */
int kv_endorse(selkie_node *node, const char *key);

#endif

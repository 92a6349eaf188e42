/* A member of stores.h whose frames the test writes. It announces a store but has none, and records what it receives
 * from its one neighbour. Each function that sends then runs the network for 5 ms. */
#ifndef SCRIPTED_H
#define SCRIPTED_H

#include "node/kv/stores.h"

#define SCRIPTED_SEND(literal) scripted_send_bytes(literal, sizeof(literal) - 1)

extern struct scripted {
    unsigned member, neighbour;
    uint32_t session;    /* the latest that either end has opened */
    uint64_t sent_count; /* of its frames */

    /* What the neighbour has sent, since the start or scripted_forget. */
    unsigned records[KV_RECORD_TYPES];
    unsigned hashes[KV_RECORD_TYPES];
    char order[64];            /* the first types, without repetitions, as letters: see scripted.c */
    struct kv_opening opening; /* the last */
    struct kv_update update;   /* the last, without its key and value */
} scripted;

/* Starts the member, and runs until the neighbour knows its data. That data says that the member is synced if it is
 * older than the neighbour, and that it is catching up otherwise. */
void scripted_start(unsigned member, unsigned neighbour, int64_t clock_error_s);

void scripted_forget(void);

/* Starts a session as the neighbour's child. The limit and the buckets default to those of LIMIT. */
void scripted_open(struct kv_opening opening);

/* The same for an empty store, followed by all that reconciliation needs. `is_synced` adds Synced. */
void scripted_connect(bool is_synced, uint64_t horizon);

/* Each of these sends one frame. */
void scripted_send_bytes(const void *records, size_t size);
void scripted_send(enum kv_record_type type);
void scripted_send_record(struct kv_record record, const uint64_t *hashes, size_t hash_count);
void scripted_send_update(struct kv_update update);
void scripted_send_value(const char *key, const char *value, uint64_t time, uint64_t tag);
void scripted_send_empty_list(void);

#endif

#include "node/kv/expiry.h"

#include "node/kv/store.h"

enum { KV_EXPIRIES_PER_RUN = 4096 };

/* A receiver that lacks the entry may hold what it replaced, so it gets a tombstone with the same version. */
static void expire_value(selkie_node *node, struct kv_entry *entry) {
    const struct kv_item tombstone = {
        .key = entry->bytes, .key_size = entry->key_size, .time = entry->time, .is_tombstone = true};
    node->kv->expired_at = node->now;
    if (!kv_backlogs_lack(node, entry->writer, entry->time) ||
        !kv_entries_put(node, entry->writer, entry, &tombstone)) {
        kv_entries_remove(node, entry);
    }
}

void kv_expiry_run(selkie_node *node) {
    unsigned left = KV_EXPIRIES_PER_RUN;
    for (unsigned kind = 0; kind < KV_KINDS; kind++) {
        struct kv_entry *entry;
        while ((entry = kv_entries_first_expiring(node, (enum kv_kind)kind)) != NULL &&
               kv_has_come(node, kv_entry_end(node, entry))) {
            if (left-- == 0) {
                kv_wake(node);
                return;
            }
            if (kind == KV_UNDECIDED) {
                kv_entries_set_expiry(node, entry, KV_DOUBTFUL, entry->expires_at);
            } else if (kind == KV_TOMBSTONE) {
                kv_entries_remove(node, entry);
            } else {
                expire_value(node, entry);
            }
        }
    }
}

void kv_expiry_decide(selkie_node *node, uint64_t neighbour_date) {
    const uint64_t own_date = kv_clock_date(node), date = kv_min(own_date, neighbour_date);
    node->kv->clock.date_lag = kv_max(node->kv->clock.date_lag, neighbour_date - date);
    for (unsigned kind = KV_UNDECIDED; kind <= KV_DOUBTFUL; kind++) {
        for (struct kv_entry *entry; (entry = kv_entries_first_expiring(node, (enum kv_kind)kind)) != NULL;) {
            if (entry->date > date && entry->expires_at > node->now) {
                kv_entries_set_expiry(node, entry, KV_VALUE, kv_min(entry->expires_at, node->now + entry->date - date));
            } else {
                kv_entries_remove(node, entry);
            }
        }
    }
}

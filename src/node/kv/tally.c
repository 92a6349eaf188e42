#include "node/kv/tally.h"

#include "node/kv/store.h"

struct kv_confirmation kv_confirmation_of(const selkie_node *node, const struct selkie_member *member) {
    const struct kv_confirmations *state = &node->kv->confirmations;
    const struct selkie_inet identity = node_identity_of(member);
    if (member->slot < state->capacity && node_same_identity(&state->by_slot[member->slot].member, &identity)) {
        return state->by_slot[member->slot];
    }
    return (struct kv_confirmation){.member = identity};
}

/* Keeps the highest numbers: inserts `number` in order, and drops the lowest. */
static void insert_descending(uint64_t numbers[SELKIE_KV_DISKS_MAX], uint64_t number) {
    for (unsigned i = 0; i < SELKIE_KV_DISKS_MAX; i++) {
        const uint64_t lower = min_u64(numbers[i], number);
        numbers[i] = max_u64(numbers[i], number);
        number = lower;
    }
}

void kv_tally_renew(selkie_node *node) {
    struct kv_tally tally = {.reached = UINT64_MAX};
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    while (kv_next_active(node, &cursor, &member)) {
        const struct kv_confirmation confirmation = kv_confirmation_of(node, &member);
        tally.reached = min_u64(tally.reached, confirmation.number);
        if (!confirmation.has_no_store) {
            tally.stores++;
        }
        if (confirmation.has_file) {
            tally.files++;
        }
        insert_descending(tally.stored, confirmation.stored);
    }
    node->kv->confirmations.tally = tally;
    node->kv->confirmations.tally_at = NEVER;
}

uint32_t kv_tally_count_disks(const selkie_node *node, uint64_t number) {
    const struct kv_tally *tally = &node->kv->confirmations.tally;
    uint32_t disks = 0;
    while (disks < SELKIE_KV_DISKS_MAX && tally->stored[disks] >= max_u64(number, 1)) {
        disks++;
    }
    return disks;
}

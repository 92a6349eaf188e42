#include "node/kv/tally.h"

#include "node/census/partition.h"
#include "node/kv/store.h"

struct kv_confirmation kv_confirmation_of(const selkie_node *node, const struct selkie_member *member) {
    const struct kv_confirmations *state = &node->kv->confirmations;
    const struct selkie_inet identity = node_identity_of(member);
    if (member->slot < state->capacity && node_same_identity(&state->by_slot[member->slot].member, &identity)) {
        return state->by_slot[member->slot];
    }
    return (struct kv_confirmation){.member = identity};
}

bool selkie_node_kv_has_confirmed(const selkie_node *node, const struct selkie_inet *address, uint64_t mark) {
    struct selkie_member member;
    return mark != 0 && selkie_find(node->engine, address, &member) && member.state != SELKIE_DOWN &&
           kv_confirmation_of(node, &member).number >= mark;
}

bool kv_is_further_disk(const selkie_node *node, const struct selkie_inet *member) {
    return !node->kv->file.exists || !machines_is_local(node, member);
}

/* Returns the index in tally->stored for the machine of this member. `machines` has a member for each index in use. In
 * a full tally, a further machine competes with the one that has the lowest number. */
static uint32_t find_machine(const selkie_node *node, const struct kv_tally *tally, const struct selkie_inet *machines,
                             const struct selkie_inet *member) {
    uint32_t lowest = 0;
    for (uint32_t i = 0; i < tally->files; i++) {
        if (machines_share(node, &machines[i], member)) {
            return i;
        }
        if (tally->stored[i] < tally->stored[lowest]) {
            lowest = i;
        }
    }
    return tally->files < SELKIE_KV_DISKS_MAX ? tally->files : lowest;
}

static void count_file(const selkie_node *node, struct kv_tally *tally, struct selkie_inet *machines,
                       const struct kv_confirmation *confirmation) {
    const uint32_t index = find_machine(node, tally, machines, &confirmation->member);
    if (index == tally->files) {
        tally->files++;
    } else if (confirmation->stored <= tally->stored[index]) {
        /* A program shares its machine with each agent at its address, and so would hide all but one of them. */
        if (selkie_node_kind_of(node, &confirmation->member) == SELKIE_KIND_AGENT &&
            machines_share(node, &machines[index], &confirmation->member)) {
            machines[index] = confirmation->member;
        }
        return;
    }
    tally->stored[index] = confirmation->stored;
    machines[index] = confirmation->member;
}

/* P39.25. Until we know another machine, only seeds can be missing, and the operator may have said that they do not run
 * yet. */
static bool expects_other_stores(const selkie_node *node) {
    if (node->kv->seed_wait.is_initialized && !node->machines.has_met_machine &&
        !census_remembers_store_elsewhere(node)) {
        return false;
    }
    const struct selkie_census_filter filter = {.scope = SELKIE_CENSUS_STORE};
    const struct selkie_census count = selkie_node_census(node, &filter);
    return kv_waits_for_seeds(node) || census_suggests_partition(&count);
}

/* Counts a member with the store unless it leaves. Its answers say that sooner than its data, except in version
 * 0.15. */
static void count_stayer(const selkie_node *node, struct kv_stayers *stayers,
                         const struct kv_confirmation *confirmation) {
    if (confirmation->is_leaving || availability_of(node, &confirmation->member) == AVAILABILITY_LEAVING) {
        return;
    }
    stayers->count++;
    if (confirmation->has_taken_over && (!stayers->has_takeover || confirmation->number > stayers->takeover_number)) {
        stayers->has_takeover = true;
        stayers->takeover_member = confirmation->member;
        stayers->takeover_number = confirmation->number;
    }
}

void kv_tally_renew(selkie_node *node) {
    struct kv_tally tally = {.reached = UINT64_MAX};
    struct selkie_inet machines[SELKIE_KV_DISKS_MAX];
    struct selkie_cursor cursor = {0};
    struct selkie_member member;
    bool has_store_elsewhere = false;
    while (kv_next_active(node, &cursor, &member)) {
        const struct kv_confirmation confirmation = kv_confirmation_of(node, &member);
        tally.reached = min_u64(tally.reached, confirmation.number);
        if (confirmation.has_no_store) {
            continue;
        }
        tally.stores++;
        if (node_is_leaving(node)) {
            count_stayer(node, &tally.stayers, &confirmation);
        }
        if (!machines_is_local(node, &confirmation.member)) {
            has_store_elsewhere = true;
        }
        if (confirmation.has_file && kv_is_further_disk(node, &confirmation.member)) {
            count_file(node, &tally, machines, &confirmation);
        }
    }
    tally.may_be_cut_off = !has_store_elsewhere && expects_other_stores(node);
    node->kv->confirmations.tally = tally;
    node->kv->confirmations.tally_at = NEVER;
}

uint32_t kv_tally_count_disks(const selkie_node *node, uint64_t number) {
    const struct kv_tally *tally = &node->kv->confirmations.tally;
    uint32_t disks = 0;
    for (uint32_t i = 0; i < tally->files; i++) {
        if (tally->stored[i] >= max_u64(number, 1)) {
            disks++;
        }
    }
    return disks;
}

/* Each variant of the instance has one tag of its own, except variant 0, which has none. */
#include "takeovers.h"

#include <string.h>

static const struct catalog_instance *find_passing(const struct catalog_member *member) {
    for (size_t i = 0; member != NULL && i < member->instances.count; i++) {
        const struct catalog_instance *instance = member->instances.items[i];
        const bool is_passing =
            instance->health == INSTANCE_PASSING && instance->has_record && !instance->is_incomplete;
        if (is_passing && strcmp(instance->record.service, service_names[API]) == 0) {
            return instance;
        }
    }
    return NULL;
}

static uint64_t variant_bit(const struct catalog_instance *instance) {
    return bit(instance->record.weight - 1U);
}

/* Returns the set of variants whose tags all pass on the member. */
static uint64_t find_covered_variants(const struct catalog_member *member) {
    const struct catalog_instance *instance = find_passing(member);
    return instance != NULL ? variant_bit(instance) | bit(0) : 0;
}

static void note_successor(struct process *reader, const struct catalog_member *successor, uint64_t variants) {
    struct guest_process *agent = reader->guest;
    for (unsigned address = 0; address < ADDRESSES_MAX; address++) {
        const struct selkie_inet inet = network_inet(reader->world, address);
        const struct catalog_member *member = catalog_find_member(agent->catalog, &inet);
        const struct catalog_instance *instance = find_passing(member);
        const bool is_alive = member != NULL && !member->is_suspect && !member->is_failed;
        if (member == successor || (is_alive && instance != NULL)) {
            continue;
        }
        agent->taken_variants[address] |= variants;
        const bool may_be_behind_same_cut = successor->is_suspect && !catalog_view(agent->catalog)->has_all_remembered;
        if (instance != NULL && (variants & variant_bit(instance)) != 0 && !may_be_behind_same_cut) {
            agent->was_seen_replaced[address] = true;
        }
    }
}

void takeovers_follow(struct process *reader, const struct catalog_change *change) {
    const struct catalog_member *member = change->after != NULL ? change->after : change->before;
    if (member == NULL) {
        return;
    }
    const uint64_t covered = find_covered_variants(change->after);
    const uint64_t begun = covered & ~find_covered_variants(change->before);
    if (begun != 0 && !member->is_failed) {
        note_successor(reader, member, begun);
    }
    if (is_visitor(&member->address)) {
        return;
    }
    const unsigned address = network_address(&member->address);
    const bool is_alive = !member->is_suspect && !member->is_failed;
    if (is_alive || covered == 0) {
        reader->guest->was_seen_replaced[address] = false;
    }
    if (is_alive && covered != 0) {
        reader->guest->taken_variants[address] = 0;
    }
}

bool takeovers_was_seen_replaced(const struct process *reader, const struct catalog_instance *instance) {
    const struct selkie_inet *address = &instance->member->address;
    return !is_visitor(address) && reader->guest->was_seen_replaced[network_address(address)];
}

bool takeovers_may_have_replaced(const struct process *reader, unsigned machine, enum service service) {
    const unsigned address = reader->world->machines[machine].address;
    const struct selkie_inet inet = network_inet(reader->world, address);
    const struct catalog_instance *instance = find_passing(catalog_find_member(reader->guest->catalog, &inet));
    return service == API && instance != NULL && (reader->guest->taken_variants[address] & variant_bit(instance)) != 0;
}

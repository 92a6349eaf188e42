/* Follows the instances of `api`. Their tags differ between machines and variants, and must decide nothing. */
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

/* The weight tells the variant. */
static bool has_begun_or_changed(const struct catalog_change *change) {
    const struct catalog_instance *before = find_passing(change->before), *after = find_passing(change->after);
    return after != NULL && (before == NULL || before->record.weight != after->record.weight);
}

static void note_successor(struct process *reader, const struct catalog_member *successor) {
    struct guest_process *agent = reader->guest;
    for (unsigned address = 0; address < ADDRESSES_MAX; address++) {
        const struct selkie_inet inet = network_inet(reader->world, address);
        const struct catalog_member *member = catalog_find_member(agent->catalog, &inet);
        const struct catalog_instance *instance = find_passing(member);
        const bool is_alive = member != NULL && !member->is_suspect && !member->is_failed;
        if (member == successor || (is_alive && instance != NULL)) {
            continue;
        }
        agent->may_be_replaced[address] = true;
        const bool may_be_behind_same_cut = successor->is_suspect && !catalog_view(agent->catalog)->has_all_remembered;
        if (instance != NULL && !may_be_behind_same_cut) {
            agent->was_seen_replaced[address] = true;
        }
    }
}

void takeovers_follow(struct process *reader, const struct catalog_change *change) {
    const struct catalog_member *member = change->after != NULL ? change->after : change->before;
    if (member == NULL) {
        return;
    }
    if (has_begun_or_changed(change) && !member->is_failed) {
        note_successor(reader, member);
    }
    if (!is_numbered(&member->address)) {
        return;
    }
    const unsigned address = network_address(&member->address);
    const bool is_alive = !member->is_suspect && !member->is_failed;
    const bool is_passing = find_passing(change->after) != NULL;
    if (is_alive || !is_passing) {
        reader->guest->was_seen_replaced[address] = false;
    }
    if (is_alive && is_passing) {
        reader->guest->may_be_replaced[address] = false;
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
    return service == API && instance != NULL && reader->guest->may_be_replaced[address];
}

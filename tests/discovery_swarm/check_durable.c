/* Tracks the states that an instance may have after a crash; check_durable.h states the invariant. */
#include "check_durable.h"

#include "agent.h"
#include "operator.h"

static uint64_t state_of(const struct intent *intent) {
    return bit(intent->is_registered ? 1 + 2 * intent->variant + intent->is_drained : 0);
}

void durable_on_change(struct intent *intent) {
    intent->since_ack |= state_of(intent);
    intent->since_write |= state_of(intent);
}

void durable_on_write(struct site *site) {
    for (struct intent *intent = site->intents; intent < site->intents + SLOT_COUNT; intent++) {
        intent->since_write = state_of(intent);
    }
}

void durable_on_acknowledged(struct site *site) {
    for (struct intent *intent = site->intents; intent < site->intents + SLOT_COUNT; intent++) {
        intent->since_ack = intent->since_write;
    }
}

static void check_row(struct process *process, unsigned slot) {
    struct world *world = process->world;
    struct intent *intent = &site_of(process)->intents[slot];
    const struct own_instance *row = agent_find_row(process, slot);
    const uint64_t latest = state_of(intent);
    if (intent->since_ack != bit(0) || intent->changed_us != 0) {
        count_check(world, NOTHING_UNDONE);
    }
    intent->is_registered = row != NULL && !row->is_inactive;
    intent->is_drained = row != NULL && row->drain != NULL;
    intent->variant = row != NULL ? (unsigned)larger(row->definition.spec.weight, 1) - 1 : 0;
    if ((intent->since_ack & state_of(intent)) == 0) {
        violate(world, NOTHING_UNDONE, NO_SUBJECTS, "%s starts with slot %u %s, variant %u, %s", process->name, slot,
                intent->is_registered ? "registered" : "not registered", intent->variant,
                intent->is_drained ? "drained" : "not drained");
    } else if (state_of(intent) != latest) {
        count(world, SAW_UNACKNOWLEDGED);
    }
}

void durable_check_start(struct process *process) {
    const struct site *site = site_of(process);
    for (unsigned slot = 0; slot < SLOT_COUNT; slot++) {
        if (operator_may_offer(site, slot)) {
            check_row(process, slot);
        }
    }
    const struct catalog_instances own = catalog_update(process->guest->catalog)->self->instances;
    for (size_t i = 0; i < own.count; i++) {
        const struct instance_record *record = &own.items[i]->record;
        const unsigned slot = slot_find(record->id, record->port);
        const bool is_ambiguous = slots[slot].service == TWINS && !own.items[i]->has_record;
        if (!is_ambiguous && record->is_draining != site->intents[slot].is_drained) {
            violate(process->world, NOTHING_UNDONE, NO_SUBJECTS, "%s publishes slot %u %s a drain", process->name, slot,
                    record->is_draining ? "with" : "without");
        }
    }
}

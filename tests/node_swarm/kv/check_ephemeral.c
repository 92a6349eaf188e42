/* Follows the ephemeral entries that each process shows; check_ephemeral.h states the invariant. */
#include "check_ephemeral.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

/* A value is the serial number, the time of the write, the index of its process, and its key. */
enum { TIME_OFFSET = sizeof(uint32_t), PROCESS_OFFSET = TIME_OFFSET + sizeof(uint32_t), KEY_OFFSET };

static uint32_t serial_in(const struct selkie_kv_entry *entry) {
    uint32_t serial = 0;
    if (entry->value != NULL && entry->value_size == KV_EPHEMERAL_SIZE) {
        memcpy(&serial, entry->value, sizeof serial);
    }
    return serial;
}

static bool may_be_collected(const struct world *world, uint64_t written_us) {
    uint64_t lifetime_us = world->plan->kv.brief_tombstone_us;
    return lifetime_us != 0 && written_us + lifetime_us <= world->now_us + kv_time_tolerance_us(world);
}

/* After a delete is collected, only the wall clock orders the next write against it. */
static void note_forgotten_delete(struct process *process, unsigned key) {
    struct kv_ephemeral_view *view = &process->kv.ephemeral;
    bool was_clock_set_back = kv_highest_wall_clock(process) > process_wall_clock(process);
    if (view->own[key] == 0 && was_clock_set_back && may_be_collected(process->world, view->latest_us[key])) {
        view->forgotten[key] = (uint32_t)larger(view->forgotten[key], view->latest[key]);
    }
}

int kv_ephemeral_write(struct process *process, unsigned key, bool is_delete) {
    struct kv_ephemeral_view *view = &process->kv.ephemeral;
    uint32_t serial = ++process->world->kv.ephemeral_writes;
    char text[KV_KEY_TEXT_SIZE];
    unsigned char value[KV_EPHEMERAL_SIZE] = {[PROCESS_OFFSET] = (uint8_t)process->index, [KEY_OFFSET] = (uint8_t)key};
    uint32_t now_ms = (uint32_t)(process->world->now_us / 1000);
    memcpy(value, &serial, sizeof serial);
    memcpy(value + TIME_OFFSET, &now_ms, sizeof now_ms);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = kv_key_text(key, text),
                                          .value = value,
                                          .value_size = sizeof value,
                                          .is_ephemeral = true};
    trace(process->world, TOPIC_EPHEMERAL, process, "%s: %s its entry, serial %" PRIu32, text,
          is_delete ? "DELETES" : "SETS", serial);
    note_forgotten_delete(process, key);
    uint32_t own_before = view->own[key], latest_before = view->latest[key];
    view->own[key] = is_delete ? 0 : serial;
    view->latest[key] = serial;
    int error =
        is_delete ? selkie_node_kv_delete(process->node, text, true) : selkie_node_kv_set(process->node, &entry);
    if (error != 0 && view->latest[key] == serial) {
        trace(process->world, TOPIC_EPHEMERAL, process, "%s: refused: %s", text, selkie_node_error_name(error));
        view->own[key] = own_before;
        view->latest[key] = latest_before;
    } else if (error == 0) {
        view->latest_us[key] = process->world->now_us;
    }
    return error;
}

/* ---- Safety ---- */

static bool lists_as_live(const struct process *process, unsigned address, uint64_t generation) {
    const struct selkie_inet inet = network_inet(process->world, address);
    struct selkie_node_member member;
    return selkie_node_find(process->node, &inet, &member) && members_is_live(member.status) &&
           selkie_inet_generation(&member.address) == generation;
}

/* The owner signs its entries again after a reload, but the process may stop trusting the old signature first. */
static bool may_be_orphan(const struct process *process, const struct process *owner) {
    const struct world *world = process->world;
    return owner->reloaded_us != 0 && process->distrusted_us != 0 && world->phase != PHASE_CALM &&
           larger(process->distrusted_us, kv_undisturbed_since(process)) + KV_REPORT_DELAY_MAX_US >= world->now_us;
}

static void observe_absence(struct process *process, unsigned key, unsigned address) {
    struct kv_ephemeral_slot *slot = &process->kv.ephemeral.slots[key][address];
    const struct process *owner = slot->owner;
    trace(process->world, TOPIC_EPHEMERAL, process, "k/%03u of %s: shows nothing", key,
          network_name(process->world, address));
    bool owner_is_unchanged = owner == network_process_at(process->world, address) && !owner->is_leaving &&
                              owner->kv.ephemeral.forgotten[key] == 0 &&
                              lists_as_live(owner, address, slot->generation);
    if (owner_is_unchanged && lists_as_live(process, address, slot->generation) && !may_be_orphan(process, owner)) {
        slot->lowest = slot->shown + 1;
        if (owner->kv.ephemeral.latest[key] == slot->shown) {
            violate(process->world, KV_EPHEMERAL, NO_SUBJECTS, "%s has lost k/%03u of %s, which it lists as live",
                    process->name, key, owner->name);
        }
    }
    slot->shown = 0;
}

/* Returns the process that wrote an entry, or NULL if the entry is not as it was written. */
static const struct process *owner_of(const struct world *world, unsigned key, const struct selkie_kv_entry *entry) {
    const unsigned char *value = entry->value;
    if (serial_in(entry) == 0 || value[KEY_OFFSET] != key || value[PROCESS_OFFSET] >= world->process_count) {
        return NULL;
    }
    const struct process *owner = &world->processes[value[PROCESS_OFFSET]];
    return (owner->addresses & bit(network_address(&entry->member))) != 0 ? owner : NULL;
}

static void observe_entry(struct process *process, unsigned key, const struct selkie_kv_entry *entry) {
    struct world *world = process->world;
    unsigned address = network_address(&entry->member);
    struct kv_ephemeral_slot *slot = &process->kv.ephemeral.slots[key][address];
    const struct process *owner = owner_of(world, key, entry);
    uint64_t generation = selkie_inet_generation(&entry->member);
    uint32_t serial = serial_in(entry);
    count_check(world, KV_EPHEMERAL);
    if (owner == NULL || (owner != process && !lists_as_live(process, address, generation))) {
        violate(world, KV_EPHEMERAL, NO_SUBJECTS, "%s shows k/%03u of %s, which %s", process->name, key,
                network_name(world, address), owner == NULL ? "did not write it" : "it does not list as live");
        return;
    }
    if (serial != slot->shown) {
        trace(world, TOPIC_EPHEMERAL, process, "k/%03u of %s: shows serial %" PRIu32, key, network_name(world, address),
              serial);
    }
    bool goes_back = owner == slot->owner && generation == slot->generation && serial < slot->lowest;
    bool may_have_collected_delete = slot->shown == 0 && may_be_collected(world, SELKIE_MS(slot->written_ms));
    if (goes_back && serial > owner->kv.ephemeral.forgotten[key] && !may_have_collected_delete) {
        violate(world, KV_EPHEMERAL, NO_SUBJECTS, "%s shows the dead value %" PRIu32 " of k/%03u of %s", process->name,
                serial, key, owner->name);
    }
    slot->shown = slot->lowest = serial;
    memcpy(&slot->written_ms, (const char *)entry->value + TIME_OFFSET, sizeof slot->written_ms);
    slot->owner = owner;
    slot->generation = generation;
}

static void observe_key(struct process *process, unsigned key) {
    char text[KV_KEY_TEXT_SIZE];
    struct selkie_kv_entry entry;
    uint64_t addresses = 0;
    for (bool has = selkie_node_kv_next(process->node, kv_key_text(key, text), NULL, &entry); has;
         has = selkie_node_kv_next(process->node, text, &entry, &entry)) {
        if (entry.is_ephemeral) {
            addresses |= bit(network_address(&entry.member));
            observe_entry(process, key, &entry);
        }
    }
    for (unsigned address = 0; address < process->world->network.address_count; address++) {
        if (process->kv.ephemeral.slots[key][address].shown != 0 && (addresses & bit(address)) == 0) {
            observe_absence(process, key, address);
        }
    }
}

void kv_ephemeral_observe_all(struct process *process) {
    for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
        observe_key(process, key);
    }
}

void kv_ephemeral_on_change(struct process *process, const struct selkie_kv_entry *entry) {
    unsigned key = (unsigned)strtoul(entry->key + strcspn(entry->key, "0123456789"), NULL, 10) % KV_EPHEMERAL_KEYS;
    struct kv_ephemeral_slot *slot = &process->kv.ephemeral.slots[key][network_address(&entry->member)];
    uint64_t generation = selkie_inet_generation(&entry->member);
    if (entry->value != NULL || generation == slot->reported_generation) { /* not the end of a former identity */
        slot->reported = serial_in(entry);
        slot->reported_generation = generation;
    }
    observe_key(process, key);
}

void kv_ephemeral_on_member_change(struct process *process, enum selkie_node_change change,
                                   const struct selkie_node_member *member) {
    if (change == SELKIE_NODE_FAILED || change == SELKIE_NODE_LEFT || change == SELKIE_NODE_JOINED) {
        for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
            process->kv.ephemeral.slots[key][network_address(&member->address)].lowest = 0;
        }
    }
}

void kv_ephemeral_on_restore(struct process *process, const struct kv_ephemeral_view *before) {
    struct kv_ephemeral_view *view = &process->kv.ephemeral;
    for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
        view->forgotten[key] = before->latest[key] != view->latest[key] ? before->latest[key] : before->forgotten[key];
    }
}

bool kv_ephemeral_are_reported(const struct process *process) {
    for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
        const struct kv_ephemeral_slot *slots = process->kv.ephemeral.slots[key];
        for (unsigned address = 0; address < process->world->network.address_count; address++) {
            if (slots[address].shown != slots[address].reported) {
                return false;
            }
        }
    }
    return true;
}

/* ---- Liveness ---- */

void kv_ephemeral_check_settled(struct process *process) {
    struct world *world = process->world;
    for (unsigned address = 0; address < world->network.address_count; address++) {
        const struct process *owner = network_process_at(world, address);
        for (unsigned key = 0; key < KV_EPHEMERAL_KEYS; key++) {
            uint32_t expected = owner != NULL ? owner->kv.ephemeral.own[key] : 0;
            uint32_t shown = process->kv.ephemeral.slots[key][address].shown;
            if (shown != expected) {
                report_unsettled(world, KV_EPHEMERAL, NO_SUBJECTS,
                                 "%s shows %" PRIu32 " for k/%03u of %s instead of %" PRIu32, process->name, shown, key,
                                 network_name(world, address), expected);
            }
        }
    }
}

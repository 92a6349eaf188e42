/* Records the shared writes, and orders them; history.h explains how. */
#include "history.h"

#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

#define GENERATION_STEP_US SELKIE_MS(1) /* the resolution of the wall clock of a node without host.wall_clock */

const char *kv_key_text(unsigned key, char text[KV_KEY_TEXT_SIZE]) {
    const char digits[] = {'k', '/', (char)('0' + key / 100), (char)('0' + key / 10 % 10), (char)('0' + key % 10),
                           '\0'};
    memcpy(text, digits, sizeof digits); /* snprintf showed in the profile */
    return text;
}

unsigned kv_key_number(const struct world *world, const char *text) {
    bool is_numbered = strncmp(text, "k/", 2) == 0 && !heartbeats_own_key(text);
    unsigned key = is_numbered ? (unsigned)strtoul(text + 2, NULL, 10) : world->plan->kv.key_count;
    return key < world->plan->kv.key_count ? key : world->plan->kv.key_count;
}

struct kv_write *kv_write_of(const struct world *world, unsigned key, uint64_t number) {
    return &world->kv.keys[key].writes[number];
}

uint64_t kv_time_tolerance_us(const struct world *world) {
    return KV_TTL_ROUNDING_US + (world->kv.clocks_drift ? (world->now_us - world->prelude_us) / 16 : 0);
}

/* ---- Order ---- */

/* The time of a write is that of the wall clock, or just above the time of the entry that it replaces. */
static void place_write(const struct process *process, unsigned key, struct kv_write *write) {
    const struct world *world = process->world;
    const struct kv_key_view *view = &process->kv.keys[key];
    write->earliest_time = process_wall_clock(process) - GENERATION_STEP_US;
    write->latest_time = process_wall_clock(process) + GENERATION_STEP_US;
    FOR_EACH_WRITE(view->known, known) {
        write->replaces |= bit((unsigned)known) | kv_write_of(world, key, known)->replaces;
        write->earliest_time = larger(write->earliest_time, kv_write_of(world, key, known)->earliest_time + 1);
    }

    /* A write that has yielded may be later than what we replace, and can return with an endorsement or a file. */
    uint64_t certain =
        view->shown != KV_NO_WRITE ? bit(view->shown) | kv_write_of(world, key, view->shown)->replaces : 0;
    FOR_EACH_WRITE(write->replaces & ~certain, other) {
        write->replaces &= kv_write_of(world, key, other)->may_return ? ~bit((unsigned)other) : UINT64_MAX;
    }
    uint64_t possible_entries =
        view->shown != KV_NO_WRITE ? bit(view->shown) : kv_tombstones(world, key, world->kv.keys[key].accepted);
    FOR_EACH_WRITE(possible_entries, entry) {
        write->latest_time = larger(write->latest_time, kv_write_of(world, key, entry)->latest_time + 1);
    }
}

static bool needs_lasting_tombstone(const struct process *process, unsigned key, const struct kv_write *write) {
    unsigned shown = process->kv.keys[key].shown;
    bool replaces_value_without_ttl = shown != KV_NO_WRITE && kv_write_of(process->world, key, shown)->ttl_us == 0;
    return write->is_delete || write->is_before_sync || replaces_value_without_ttl;
}

bool kv_is_above(const struct world *world, unsigned key, uint64_t number, uint64_t other) {
    const struct kv_write *write = kv_write_of(world, key, number);
    return write->earliest_time > kv_write_of(world, key, other)->latest_time ||
           (write->replaces & bit((unsigned)other)) != 0;
}

/* An orphan from the future loses to every write after its revocation (P43.11), and its endorsed copy wins again. So the
 * writes between the two have no order any more. */
static void dissolve_order(const struct world *world, unsigned key, uint64_t orphan_number) {
    const struct kv_write *orphan = kv_write_of(world, key, orphan_number);
    uint64_t between = 0;
    FOR_EACH_WRITE(world->kv.keys[key].accepted, number) {
        const struct kv_write *write = kv_write_of(world, key, number);
        bool is_above = kv_is_above(world, key, number, orphan_number);
        between |= write->latest_time >= orphan->revoked_before && !is_above ? bit((unsigned)number) : 0;
    }
    FOR_EACH_WRITE(between, number) {
        struct kv_write *write = kv_write_of(world, key, number);
        write->earliest_time = smaller(write->earliest_time, orphan->revoked_before);
        write->replaces &= ~between;
        write->may_return = true;
    }
}

unsigned kv_history_add(struct process *process, unsigned key, struct kv_write request) {
    struct world *world = process->world;
    struct kv_key *history = &world->kv.keys[key];
    unsigned number = ++history->count;
    struct kv_write *write = &history->writes[number];
    *write = request;
    write->process = process;
    write->signer = process->trust.signer;
    write->at_us = world->now_us;
    write->earliest_expiry_us = write->ttl_us != 0 ? world->now_us + write->ttl_us : NEVER;
    write->is_before_sync = !selkie_node_kv_is_synced(process->node);
    write->is_lasting = needs_lasting_tombstone(process, key, write);
    place_write(process, key, write);
    history->accepted |= bit(number);
    FOR_EACH_WRITE(history->yielding, orphan) {
        dissolve_order(world, key, orphan);
    }
    return number;
}

uint64_t kv_rivals(const struct world *world, unsigned key, uint64_t number) {
    const struct kv_write *write = kv_write_of(world, key, number);
    uint64_t rivals = 0;
    FOR_EACH_WRITE(world->kv.keys[key].accepted & ~write->replaces & ~bit((unsigned)number), other) {
        rivals |= kv_write_of(world, key, other)->latest_time >= write->earliest_time ? bit((unsigned)other) : 0;
    }
    return rivals;
}

/* ---- Orphans ---- */

void kv_history_on_clock(const struct process *process) {
    const struct world *world = process->world;
    for (unsigned key = 0; process->kv.keys != NULL && key < world->plan->kv.key_count; key++) {
        FOR_EACH_WRITE(world->kv.keys[key].accepted & ~world->kv.keys[key].yielding, number) {
            const struct kv_write *write = kv_write_of(world, key, number);
            if (write->revoked_before != 0 && write->latest_time > process_wall_clock(process) + KV_SKEW_US) {
                world->kv.keys[key].yielding |= bit((unsigned)number);
                dissolve_order(world, key, number);
            }
        }
    }
}

/* In a settled cluster the endorser has the latest write of each key, so nothing may change. */
void kv_history_on_retirement(struct world *world, uint64_t before) {
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        FOR_EACH_WRITE(world->kv.keys[key].accepted, number) {
            struct kv_write *write = kv_write_of(world, key, number);
            if (write->endorsers == 0 && !operator_retires(world, &write->signer)) {
                continue;
            }
            write->may_be_orphan = true;
            if (before < write->latest_time && write->revoked_before == 0 && world->phase != PHASE_CALM) {
                write->revoked_before = before;
            }
        }
    }
    FOR_EACH_PROCESS(world, process) {
        kv_history_on_clock(process);
    }
}

bool kv_may_be_orphan(const struct world *world, unsigned key, unsigned number) {
    uint64_t orphans = 0;
    FOR_EACH_WRITE(world->phase != PHASE_CALM ? bit(number) | kv_rivals(world, key, number) : 0, other) {
        orphans += kv_write_of(world, key, other)->may_be_orphan;
    }
    return orphans > 0;
}

/* ---- Expiry and collection ---- */

uint64_t kv_tombstones(const struct world *world, unsigned key, uint64_t writes) {
    uint64_t tombstones = 0;
    FOR_EACH_WRITE(writes, number) {
        const struct kv_write *write = kv_write_of(world, key, number);
        bool may_have_expired = write->earliest_expiry_us <= world->now_us + kv_time_tolerance_us(world);
        tombstones |= write->is_delete || may_have_expired ? bit((unsigned)number) : 0;
    }
    return tombstones;
}

void kv_history_age(const struct world *world, unsigned key, uint64_t writes, uint64_t excess_us) {
    FOR_EACH_WRITE(writes, number) {
        struct kv_write *write = kv_write_of(world, key, number);
        if (write->ttl_us != 0) {
            write->was_aged = true;
            write->earliest_expiry_us -= smaller(excess_us, write->earliest_expiry_us - write->at_us);
        }
    }
}

uint64_t kv_collection_time(const struct world *world, const struct kv_write *write) {
    const struct kv_plan *plan = &world->plan->kv;
    uint64_t buried_us = write->is_delete ? write->at_us : write->earliest_expiry_us;
    if (plan->lasting_tombstone_us == 0 || buried_us == NEVER) {
        return NEVER;
    }
    return buried_us + (write->is_lasting ? plan->lasting_tombstone_us : plan->brief_tombstone_us);
}

bool kv_may_be_forgotten(const struct world *world, unsigned key, unsigned number) {
    FOR_EACH_WRITE(bit(number) | kv_rivals(world, key, number), other) {
        if (kv_collection_time(world, kv_write_of(world, key, other)) <= world->now_us + kv_time_tolerance_us(world)) {
            return true;
        }
    }
    return false;
}

bool kv_can_follow(const struct world *world, unsigned key, unsigned number, unsigned shown) {
    uint64_t successors = bit(number) | kv_rivals(world, key, number);
    if (shown == KV_NO_WRITE) {
        return kv_tombstones(world, key, successors) != 0;
    }
    return (successors & bit(shown)) != 0 || kv_may_be_forgotten(world, key, number);
}

/* Keeps the history of all shared writes, and checks each change against it; check_entries.h states the invariants. */
#include "check_entries.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node_swarm/world.h"

#define TTL_ROUNDING_US SELKIE_MS(50) /* a TTL is rounded at each hop */

enum { TTL_DRIFT_DIVISOR = 25 }; /* clocks run up to 3 % fast or slow */

static struct subjects about(unsigned key) {
    return (struct subjects){key + 1, 0};
}

static struct kv_write *write_of(const struct world *world, unsigned key, unsigned write) {
    return &world->kv.keys[key].writes[write];
}

const char *kv_key_text(unsigned key, char text[KV_KEY_TEXT_SIZE]) {
    snprintf(text, KV_KEY_TEXT_SIZE, "k/%03u", key);
    return text;
}

/* Returns the number of keys if the text is none of them. */
static unsigned key_of(const struct world *world, const char *text) {
    unsigned key = strncmp(text, "k/", 2) == 0 ? (unsigned)strtoul(text + 2, NULL, 10) : world->plan->kv.key_count;
    return key < world->plan->kv.key_count ? key : world->plan->kv.key_count;
}

static unsigned write_in(const struct selkie_kv_entry *entry) {
    return entry->value != NULL && entry->value_size > 0 ? *(const unsigned char *)entry->value : KV_NO_WRITE;
}

/* What follows the first byte of a value. */
static const unsigned char *rest_of_value(unsigned key, unsigned write) {
    return payload_of(key * KV_WRITES_PER_KEY + write);
}

/* ---- Why a value may end ---- */

static bool has_wrong_clock(const struct process *process) {
    return (process->world->kv.wrong_clocks & bit(process->machine->index)) != 0;
}

static bool may_have_expired(const struct process *process, const struct kv_write *write) {
    const struct world *world = process->world;
    bool trusts_wrong_clock = has_wrong_clock(process) || __builtin_popcountll(world->kv.wrong_clocks) > 1 ||
                              world->kv.has_loaded_wrong_dates;
    uint64_t early_us = write->ttl_us / TTL_DRIFT_DIVISOR + TTL_ROUNDING_US + kv_clock_drift_us(world) +
                        (trusts_wrong_clock ? 2 * world->kv.clock_error_us : 0);
    return write->ttl_us != 0 && world->now_us + early_us >= write->at_us + write->ttl_us;
}

static uint64_t rivals_of(const struct world *world, unsigned key, unsigned value) {
    const struct kv_write *ours = write_of(world, key, value);
    uint64_t tolerance_us = 2 * world->kv.clock_error_us + kv_clock_drift_us(world) + SELKIE_MS(2);
    uint64_t rivals = 0;
    for (unsigned i = 1; i <= world->kv.keys[key].count; i++) {
        const struct kv_write *other = write_of(world, key, i);
        bool is_earlier = other->time < ours->time || other->at_us + tolerance_us < ours->at_us;
        rivals |= i != value && !other->is_refused && !is_earlier ? bit(i) : 0;
    }
    return rivals & ~ours->replaces;
}

/* Returns true if a write may have left its key without a value. */
static bool may_leave_nothing(const struct process *process, const struct kv_write *write) {
    return write->is_delete || write->is_fragile || may_have_expired(process, write);
}

/* Returns the invariant that a change from a value to `next` violates, or INVARIANT_COUNT. */
static enum invariant judge_change(const struct process *process, unsigned key, unsigned value, unsigned next) {
    const struct world *world = process->world;
    uint64_t rivals = rivals_of(world, key, value);
    bool is_explained = (rivals & bit(next)) != 0 || may_leave_nothing(process, write_of(world, key, value));
    for (uint64_t rest = rivals; rest != 0 && !is_explained; rest &= rest - 1) {
        is_explained = may_leave_nothing(process, write_of(world, key, (unsigned)__builtin_ctzll(rest)));
    }
    if (is_explained) {
        return INVARIANT_COUNT;
    }
    if (next != KV_NO_WRITE) {
        return KV_ORDER;
    }
    if (rivals != 0) {
        return kv_may_have_gaps(process->world) ? INVARIANT_COUNT : KV_NO_GAP;
    }
    return write_of(world, key, value)->ttl_us != 0 ? KV_TTL : KV_SURVIVES;
}

/* ---- Changes ---- */

static bool is_intact(const struct world *world, unsigned key, const struct selkie_kv_entry *entry) {
    unsigned number = write_in(entry);
    if (number == KV_NO_WRITE || number > world->kv.keys[key].count) {
        return false;
    }
    const struct kv_write *write = write_of(world, key, number);
    const unsigned char *value = entry->value;
    return !write->is_delete && !write->is_refused && entry->value_size == write->size && value[write->size] == '\0' &&
           memcmp(value + 1, rest_of_value(key, number), write->size - 1) == 0 &&
           (entry->ttl_us != 0) == (write->ttl_us != 0) && entry->ttl_us <= write->ttl_us + TTL_ROUNDING_US;
}

/* A restored process may take its own writes back, and then gets them from a neighbour again. That includes
 * those that it made before it noticed the restore, if a neighbour has accepted them. */
static bool may_be_rewound(const struct process *process, const struct kv_write *write) {
    return write->process == process && (write->at_us < process->kv.restored_us || write->is_fragile);
}

static void end_value(struct process *process, unsigned key, unsigned next) {
    struct world *world = process->world;
    struct kv_key_view *view = &process->kv.keys[key];
    const struct kv_write *write = write_of(world, key, view->shown);
    if (may_be_rewound(process, write)) {
        return;
    }
    enum invariant violated = judge_change(process, key, view->shown, next);
    count_check(world, next != KV_NO_WRITE ? KV_NO_GAP : write->ttl_us != 0 ? KV_TTL : KV_SURVIVES);
    if (violated != INVARIANT_COUNT) {
        violate(world, violated, about(key), "%s goes from write %u of k/%03u (by %s at %.3f s) to %s %.0u",
                process->name, view->shown, key, write->process->name, seconds(write->at_us),
                next != KV_NO_WRITE ? "write" : "nothing", next);
    }
    bool was_loaded = write->at_us < process->kv.created_us && process->machine->plan->has_store_file;
    bool may_be_hidden = next == KV_NO_WRITE && write->ttl_us != 0 && was_loaded; /* until a link opens */
    view->dead |= may_be_hidden ? 0 : bit(view->shown);
}

static void begin_value(struct process *process, unsigned key, const struct selkie_kv_entry *entry) {
    struct kv_key_view *view = &process->kv.keys[key];
    struct kv_write *write = write_of(process->world, key, write_in(entry));
    count_check(process->world, KV_FINAL);
    if ((view->dead & bit(write_in(entry))) != 0 && !may_be_rewound(process, write)) {
        violate(process->world, KV_FINAL, about(key), "%s shows write %u of k/%03u, which it knew to be dead",
                process->name, write_in(entry), key);
    }
    view->dead |= write->replaces;
}

/* `entry` is NULL if the process shows nothing for the key. */
static void observe(struct process *process, unsigned key, const struct selkie_kv_entry *entry) {
    struct world *world = process->world;
    struct kv_key_view *view = &process->kv.keys[key];
    unsigned next = entry != NULL ? write_in(entry) : KV_NO_WRITE;
    if (next == view->shown && (entry == NULL || next != KV_NO_WRITE)) {
        uint64_t ttl_us = write_of(world, key, next)->ttl_us;
        if (ttl_us != 0 && world->now_us > view->since_us + ttl_us + ttl_us / TTL_DRIFT_DIVISOR + TTL_ROUNDING_US) {
            violate(world, KV_TTL, about(key), "%s shows write %u of k/%03u beyond its TTL", process->name, next, key);
        }
        return;
    }
    trace_about(process, TOPIC_KV, key + 1, "k/%03u: shows %s %.0u", key, entry != NULL ? "write" : "nothing", next);
    count_check(world, KV_INTACT);
    if (entry != NULL && !is_intact(world, key, entry)) {
        violate(world, KV_INTACT, about(key), "%s shows a value of k/%03u that was not written", process->name, key);
        return;
    }
    if (entry != NULL) {
        write_of(world, key, next)->time = entry->time;
    }
    if (view->shown != KV_NO_WRITE) {
        end_value(process, key, next);
    }
    if (entry != NULL) {
        begin_value(process, key, entry);
    }
    view->shown = (uint8_t)next;
    view->since_us = world->now_us;
}

void kv_entries_observe(struct process *process, unsigned key) {
    char text[KV_KEY_TEXT_SIZE];
    struct selkie_kv_entry entry;
    observe(process, key, selkie_node_kv_get(process->node, kv_key_text(key, text), &entry) ? &entry : NULL);
}

void kv_entries_observe_all(struct process *process) {
    struct world *world = process->world;
    struct selkie_kv_entry entry;
    unsigned next_key = 0;
    for (bool has = selkie_node_kv_next(process->node, "k/", NULL, &entry); has;
         has = selkie_node_kv_next(process->node, "k/", &entry, &entry)) {
        unsigned key = key_of(world, entry.key);
        if (entry.is_ephemeral) {
            continue;
        }
        if (key < next_key || key == world->plan->kv.key_count) {
            violate(world, KV_INTACT, NO_SUBJECTS, "%s lists %s out of order", process->name, entry.key);
            return;
        }
        for (; next_key <= key; next_key++) {
            observe(process, next_key, next_key == key ? &entry : NULL);
        }
    }
    for (; next_key < world->plan->kv.key_count; next_key++) {
        observe(process, next_key, NULL);
    }
}

void kv_entries_on_change(struct process *process, const struct selkie_kv_entry *entry) {
    unsigned key = key_of(process->world, entry->key);
    if (key == process->world->plan->kv.key_count || (entry->value != NULL && !is_intact(process->world, key, entry))) {
        violate(process->world, KV_INTACT, about(key), "%s is told of a value of %s that was not written",
                process->name, entry->key);
        return;
    }
    process->kv.keys[key].reported = (uint8_t)write_in(entry);
    kv_entries_observe(process, key);
}

bool kv_entries_are_reported(const struct process *process) {
    for (unsigned key = 0; key < process->world->plan->kv.key_count; key++) {
        if (process->kv.keys[key].reported != process->kv.keys[key].shown) {
            return false;
        }
    }
    return true;
}

/* ---- Writes ---- */

static int call_node(struct process *process, unsigned key, unsigned number) {
    const struct kv_write *write = write_of(process->world, key, number);
    char text[KV_KEY_TEXT_SIZE];
    if (write->is_delete) {
        return selkie_node_kv_delete(process->node, kv_key_text(key, text), false);
    }
    unsigned char value[SELKIE_KV_VALUE_MAX];
    value[0] = (unsigned char)number;
    memcpy(value + 1, rest_of_value(key, number), write->size - 1);
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = kv_key_text(key, text),
                                          .value = value,
                                          .value_size = write->size,
                                          .ttl_us = write->ttl_us};
    return selkie_node_kv_set(process->node, &entry);
}

/* The version of a delete is never shown, but it is lower than that of a later value from the same process. */
static void bound_latest_delete(struct process *process, struct kv_write *write) {
    if (!write->is_delete && process->kv.latest_delete != NULL) {
        process->kv.latest_delete->time = write->time;
    }
    process->kv.latest_delete = write->is_delete ? write : NULL;
}

static void check_effect(struct process *process, unsigned key, unsigned number) {
    const struct kv_write *write = write_of(process->world, key, number);
    struct kv_key_view *view = &process->kv.keys[key];
    kv_entries_observe(process, key);
    count_check(process->world, KV_ORDER);
    bool has_effect = write->is_delete ? (write->replaces & bit(view->shown)) == 0
                                       : view->shown == number || (view->dead & bit(number)) != 0;
    if (!has_effect) {
        violate(process->world, KV_ORDER, about(key), "write %u of k/%03u has no effect at %s", number, key,
                process->name);
    }
    view->dead |= write->is_delete ? write->replaces | bit(number) : 0;
    view->own = view->own > number ? view->own : (uint8_t)number; /* a callback may have written again */
}

int kv_entries_write(struct process *process, unsigned key, struct kv_write plan) {
    struct world *world = process->world;
    const struct kv_key_view *view = &process->kv.keys[key];
    kv_entries_observe(process, key);
    unsigned number = ++world->kv.keys[key].count;
    struct kv_write *write = write_of(world, key, number);
    *write = plan;
    write->process = process;
    write->at_us = world->now_us;
    write->time = NEVER;
    write->replaces = (view->dead | bit(view->shown)) & ~bit(KV_NO_WRITE);
    write->is_fragile = kv_is_restored_unawares(process);
    trace_about(process, TOPIC_KV, key + 1, "k/%03u: write %u %s%s, %" PRIu32 " bytes, TTL %.3f s", key, number,
                write->is_delete ? "DELETES" : "SETS", write->is_fragile ? " (fragile)" : "", write->size,
                seconds(write->ttl_us));
    uint64_t writes_before = world->kv.writes++;
    int error = call_node(process, key, number);
    if (error != 0) {
        trace_about(process, TOPIC_KV, key + 1, "k/%03u: write %u is refused: %s", key, number,
                    selkie_node_error_name(error));
        write->is_refused = true;
    } else if (process->node != NULL) {
        check_effect(process, key, number);
        if (world->kv.writes == writes_before + 1) { /* otherwise a callback wrote, and the order is another */
            bound_latest_delete(process, write);
        }
    }
    return error;
}

/* ---- Knowledge from waits and files ---- */

bool kv_entries_has(struct process *process, unsigned key, unsigned number) {
    const struct kv_write *write = write_of(process->world, key, number);
    kv_entries_observe(process, key);
    unsigned shown = process->kv.keys[key].shown;
    return (write->replaces & bit(shown)) == 0 &&
           (write->is_delete || shown == number || judge_change(process, key, number, shown) == INVARIANT_COUNT);
}

void kv_entries_assume(const struct world *world, struct kv_key_view *view, unsigned key, unsigned number) {
    const struct kv_write *write = write_of(world, key, number);
    view->dead |= write->replaces;
    if (view->shown == KV_NO_WRITE || (write->replaces & bit(view->shown)) != 0) {
        view->shown = write->is_delete || (view->dead & bit(number)) != 0 ? KV_NO_WRITE : (uint8_t)number;
    }
}

/* Whether a value in a file has expired depends on the wall clock. And the file follows a restored process that takes
 * its own writes back, or gets them again. */
static bool is_uncertain_in_file(const struct process *process, const struct kv_write *write) {
    return write->ttl_us != 0 || (write->process->machine == process->machine && may_be_rewound(write->process, write));
}

void kv_entries_inherit(struct process *process, const struct kv_key_view *of_file) {
    const struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        struct kv_key_view *view = &process->kv.keys[key];
        uint64_t uncertain = 0;
        for (unsigned i = 1; i <= world->kv.keys[key].count; i++) {
            uncertain |= is_uncertain_in_file(process, write_of(world, key, i)) ? bit(i) : 0;
        }
        view->dead = of_file[key].dead & ~uncertain;
        view->shown = (uncertain & bit(of_file[key].shown)) == 0 ? of_file[key].shown : KV_NO_WRITE;
    }
    kv_entries_observe_all(process);
}

static bool is_everywhere(const struct world *world, unsigned key, unsigned number) {
    for (const struct machine *machine = world->machines; machine < world->machines + world->plan->machine_count;
         machine++) {
        const struct kv_key_view *keys = machine->process != NULL ? machine->process->kv.keys : NULL;
        if (machine->plan->has_store &&
            (keys == NULL || ((keys[key].dead | bit(keys[key].shown)) & bit(number)) == 0)) {
            return false;
        }
    }
    return true;
}

void kv_entries_on_restore(struct process *process, uint64_t snapshot_us) {
    const struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        for (unsigned i = 1; i <= world->kv.keys[key].count; i++) {
            struct kv_write *write = write_of(world, key, i);
            write->is_fragile |=
                write->process == process && write->at_us >= snapshot_us && !is_everywhere(world, key, i);
        }
    }
}

/* ---- Liveness ---- */

void kv_entries_check_settled(struct process *process, const struct process *first) {
    struct world *world = process->world;
    for (unsigned key = 0; key < world->plan->kv.key_count; key++) {
        unsigned shown = process->kv.keys[key].shown;
        uint64_t ttl_us = write_of(world, key, shown)->ttl_us;
        if (shown != first->kv.keys[key].shown) {
            report_unsettled(world, KV_CONVERGE, about(key), "%s shows write %u of k/%03u, and %s write %u",
                             first->name, first->kv.keys[key].shown, key, process->name, shown);
        } else if (ttl_us != 0 && ttl_us <= KV_SHORT_TTL_MAX_US) {
            report_unsettled(world, KV_TTL, about(key), "write %u of k/%03u never expires", shown, key);
        }
    }
}

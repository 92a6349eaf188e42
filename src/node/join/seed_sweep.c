#include "node/join/seed_sweep.h"

#include <stdlib.h>
#include <string.h>

#include "node/core/state.h"
#include "node/join/seed_pacing.h"
#include "node/join/seed_ports.h"
#include "node/join/seed_targets.h"

enum {
    SOURCE_TARGETS_MAX = 64, /* a longer list from a source would leave too few targets to the other seeds */
    LIST_MAX = 4096
};

static bool is_searching(const selkie_node *node) {
    for (uint32_t i = 0; i < node->seeds.count; i++) {
        if (targets_summarize(node, i).others > 0) {
            return false;
        }
    }
    return !node_has_stopped_joining(node);
}

/* Returns how many targets the other seeds leave to this one. */
static uint32_t count_available_targets(const selkie_node *node, uint32_t seed_index) {
    const uint32_t taken = node->seeds.target_count - targets_summarize(node, seed_index).all;
    return taken < SEED_TARGETS_MAX ? SEED_TARGETS_MAX - taken : 0;
}

static int compare_addresses(const void *a, const void *b) {
    return memcmp(a, b, SELKIE_INET_ADDR_SIZE);
}

void seed_sweep_end(const selkie_node *node, struct seed *seed) {
    if (seed->sweep.list != NULL) {
        node_release(node, seed->sweep.list, seed->sweep.count * sizeof *seed->sweep.list);
        seed->sweep.list = NULL;
    }
}

/* ---- Steps ---- */

/* The oldest target stays, and is retried as usual. Otherwise no target would be silent long enough to be logged. */
static void remove_unanswered_targets(struct seeds *seeds, uint32_t seed_index) {
    uint32_t oldest = 0;
    while (oldest < seeds->target_count && seeds->targets[oldest].seed != seed_index) {
        oldest++;
    }
    for (uint32_t i = seeds->target_count; i-- > oldest + 1;) {
        if (seeds->targets[i].seed == seed_index && !seeds->targets[i].has_answered) {
            targets_remove(seeds, i);
        }
    }
}

/* Replaces the targets that have not answered by the next addresses of the list, and asks those. */
static void take_step(selkie_node *node, uint32_t seed_index) {
    struct seeds *seeds = &node->seeds;
    struct sweep *sweep = &seeds->list[seed_index].sweep;
    remove_unanswered_targets(seeds, seed_index);
    const struct sweep_pace pace = seed_pacing_sweep(node, seed_index, count_available_targets(node, seed_index));
    uint32_t next = 0;
    while (next < sweep->count && compare_addresses(&sweep->list[next], &sweep->latest) <= 0) {
        next++;
    }
    for (uint32_t i = 0; i < pace.count && seeds->target_count < SEED_TARGETS_MAX; i++) {
        sweep->latest = sweep->list[(next + i) % sweep->count];
        if (!targets_has(seeds, seed_index, &sweep->latest) && selkie_inet_member_validate(&sweep->latest) == NULL) {
            targets_add(node, seed_index, &sweep->latest);
        }
    }
    sweep->step_at = node->now + pace.pause_us;
    targets_log_found(node, seed_index);
    (void)targets_ask_missing(node, seed_index);
}

void seed_sweep_run(selkie_node *node) {
    const bool goes_on = is_searching(node);
    for (uint32_t i = 0; i < node->seeds.count; i++) {
        struct seed *seed = &node->seeds.list[i];
        if (!goes_on) {
            seed_sweep_end(node, seed);
        }
        if (seed->sweep.list == NULL) {
            continue;
        }
        if (node->now >= seed->sweep.step_at) {
            take_step(node, i);
        }
        node_lower_deadline(node, DEADLINE_SEED_SWEEP, seed->sweep.step_at);
    }
}

/* ---- Lists ---- */

static bool needs_sweep(const selkie_node *node, uint32_t seed_index, size_t count) {
    const uint32_t available = count_available_targets(node, seed_index);
    const bool is_long = count > available || (node->seeds.list[seed_index].is_source && count > SOURCE_TARGETS_MAX);
    return is_long && available > 1 && is_searching(node);
}

/* Members begin at different addresses, so that they do not all ask the same hosts. The targets that the seed has were
 * just asked, and the first step waits as if they had been steps. */
static void begin_sweep(selkie_node *node, uint32_t seed_index) {
    struct sweep *sweep = &node->seeds.list[seed_index].sweep;
    const struct sweep_pace pace = seed_pacing_sweep(node, seed_index, count_available_targets(node, seed_index));
    for (uint32_t i = 0; i < node->seeds.count; i++) { /* the other sweeps share the socket from now on */
        struct sweep *other = &node->seeds.list[i].sweep;
        other->step_at = max_u64(other->step_at, node->now + pace.pause_us);
    }
    uint32_t random;
    node_random(node, &random, sizeof random);
    sweep->latest = sweep->list[random % sweep->count];
    sweep->step_at = node->now + pace.pause_us * targets_summarize(node, seed_index).silent / max_u32(pace.count, 1);
}

/* The list is sorted, so a sweep keeps its position when a new lookup has other addresses, or another order. */
bool seed_sweep_take(selkie_node *node, uint32_t seed_index, const struct selkie_inet *found, size_t count) {
    struct seed *seed = &node->seeds.list[seed_index];
    struct sweep *sweep = &seed->sweep;
    const bool was_sweeping = sweep->list != NULL;
    seed_sweep_end(node, seed);
    if (!needs_sweep(node, seed_index, count)) {
        return false;
    }
    sweep->count = (uint32_t)min_size(count, LIST_MAX);
    sweep->list = node_allocate(node, sweep->count * sizeof *sweep->list);
    if (sweep->list == NULL) {
        return false;
    }
    for (uint32_t i = 0; i < sweep->count; i++) {
        sweep->list[i] = seed_ports_complete(seed, &found[i]);
    }
    qsort(sweep->list, sweep->count, sizeof *sweep->list, compare_addresses);
    if (!was_sweeping) {
        begin_sweep(node, seed_index);
    }
    seed_sweep_run(node);
    return true;
}

#include "node/census/majority.h"

#include <stdlib.h>
#include <string.h>

/* ---- The tally ---- */

void majority_tally_add(struct majority_tally *tally, const struct majority_machine *machine) {
    size_t *by_role = machine->is_live ? tally->live : tally->missing;
    by_role[machine->role]++;
}

bool majority_tally_is_certain(const struct majority_tally *tally) {
    const bool has_permanent = tally->live[MAJORITY_PERMANENT] + tally->missing[MAJORITY_PERMANENT] > 0;
    const enum majority_role role = has_permanent ? MAJORITY_PERMANENT : MAJORITY_DISPOSABLE;
    return tally->live[role] > tally->missing[role];
}

/* ---- The replay of the failures ---- */

struct replay {
    const struct majority_machine *machines; /* the oldest failure comes first, and the live machines last */
    size_t count, silent_count;
    uint64_t pause_us;
    bool is_alone;                  /* no other machine is live */
    enum majority_role lowest_role; /* that counts */
};

static int compare_silence(const void *one_item, const void *other_item) {
    const struct majority_machine *one = one_item, *other = other_item;
    if (one->is_live || other->is_live) {
        return one->is_live - other->is_live;
    }
    return (one->silent_us < other->silent_us) - (one->silent_us > other->silent_us);
}

static size_t count_range(const struct replay *replay, size_t first, size_t end) {
    size_t count = 0;
    for (size_t i = first; i < end; i++) {
        if (replay->machines[i].role >= replay->lowest_role) {
            count++;
        }
    }
    return count;
}

/* Returns the index of the machine with the lowest address, from `first` on. One of them must count. */
static size_t find_lowest_address(const struct replay *replay, size_t first) {
    const struct majority_machine *lowest = nullptr;
    for (size_t i = first; i < replay->count; i++) {
        const struct majority_machine *machine = &replay->machines[i];
        if (machine->role < replay->lowest_role) {
            continue;
        }
        if (lowest == nullptr || memcmp(&machine->address, &lowest->address, SELKIE_INET_ADDR_SIZE) < 0) {
            lowest = machine;
        }
    }
    return (size_t)(lowest - replay->machines);
}

/* P45.5: returns true if the machines from `end` on have the majority without those from `first` to `end`. `total`
 * machines count from `first` on. */
static bool outnumbers_range(const struct replay *replay, size_t first, size_t end, size_t total) {
    const size_t missing = count_range(replay, first, end), present = total - missing;
    if (missing <= 1 || present > missing) {
        return true;
    }
    return present == missing && find_lowest_address(replay, first) >= end;
}

/* Returns the index after the series that begins at `first`, or `first` if that series has not ended yet. */
static size_t find_end_of_series(const struct replay *replay, size_t first) {
    for (size_t end = first + 1; end <= replay->silent_count; end++) {
        const uint64_t next_us = end < replay->silent_count ? replay->machines[end].silent_us : 0;
        if (replay->machines[end - 1].silent_us - next_us >= replay->pause_us) {
            return end;
        }
    }
    return first;
}

/* P45.6: writes off each series that left a majority, and then judges the rest. A machine that reaches nobody writes
 * nothing off, because its own network is the likely cause. */
static bool replay_failures(struct replay *replay, enum majority_role lowest_role) {
    replay->lowest_role = lowest_role;
    size_t first = 0, total = count_range(replay, 0, replay->count);
    while (!replay->is_alone) {
        const size_t end = find_end_of_series(replay, first);
        if (end == first || !outnumbers_range(replay, first, end, total)) {
            break;
        }
        total -= count_range(replay, first, end);
        first = end;
    }
    return outnumbers_range(replay, first, replay->silent_count, total);
}

bool majority_is_held(struct majority_machine *machines, size_t count, uint64_t pause_us) {
    qsort(machines, count, sizeof *machines, compare_silence);
    struct replay replay = {.machines = machines, .count = count, .pause_us = pause_us};
    struct majority_tally tally = {};
    for (size_t i = 0; i < count; i++) {
        majority_tally_add(&tally, &machines[i]);
        if (!machines[i].is_live) {
            replay.silent_count++;
        }
    }
    replay.is_alone = tally.live[MAJORITY_PERMANENT] + tally.live[MAJORITY_DISPOSABLE] <= 1;
    if (!replay_failures(&replay, MAJORITY_PERMANENT)) {
        return false;
    }
    /* P45.7: spot machines vanish together, and must not stop the jobs of the permanent ones. */
    return tally.live[MAJORITY_PERMANENT] > 0 || replay_failures(&replay, MAJORITY_DISPOSABLE);
}

/* Requests and answers walk through the member table in parts, so that no call takes long. */
#include "engine/repair.h"

#include "engine/state.h"

enum { PART = 2048 }; /* slots: less than 100 us */

bool repair_in_slice(const struct repair_ask *ask, uint64_t hash) {
    return ask->slices <= 1 || (hash >> 32) % ask->slices == ask->slice;
}

struct repair_part repair_part_begin(const selkie *engine, const struct repair_walk *walk) {
    uint32_t left = engine->members.used_slots > walk->next_slot ? engine->members.used_slots - walk->next_slot : 0;
    struct repair_part part = {walk->next_slot, walk->next_slot + (left < PART ? left : (uint32_t)PART)};
    return part;
}

uint32_t repair_part_next(const selkie *engine, struct repair_part *part) {
    while (part->slot < part->end) {
        if (members_has(&engine->members, part->slot++)) {
            return part->slot - 1;
        }
    }
    return SELKIE_NO_SLOT;
}

bool repair_part_end(selkie *engine, struct repair_walk *walk, enum repair_walker walker, struct repair_part part) {
    walk->next_slot = part.end;
    if (part.end >= engine->members.used_slots) {
        walk->runs = false;
        return true;
    }
    struct timer timer = {TIMER_REPAIR_PART, 0, (uint32_t)walker, ++walk->serial, {0}};
    walk->runs = timer_submit(engine, timer, SELKIE_MS(1));
    return false;
}

/* Finds our neighbour: the Alive member whose identity hash follows ours on the ring of all hashes (P6.19). A member's
 * distance is its hash minus ours, modulo 2^64. The search goes through the slots in order, and may take several
 * calls. */
#include "engine/neighbour.h"

#include "engine/state.h"
#include "engine/view.h"

void neighbour_reset(selkie *engine) {
    engine->neighbour.slot = SELKIE_NO_SLOT;
    engine->neighbour.distance = UINT64_MAX;
    engine->neighbour.next_slot = 0;
}

static bool is_alive(const selkie *engine, uint32_t slot) {
    return members_slot_in_use(&engine->members, slot) && members_state(&engine->members, slot) == SELKIE_ALIVE;
}

/* Makes the member in this slot our neighbour, if it is nearer on the ring than the current neighbour. */
static void consider_as_neighbour(selkie *engine, uint64_t our_hash, uint32_t slot) {
    uint64_t distance = view_hash(engine, members_identity(&engine->members, slot)) - our_hash;
    if (distance < engine->neighbour.distance) {
        engine->neighbour.slot = slot;
        engine->neighbour.distance = distance;
    }
}

/* Keeps the neighbour current after the record in this slot has changed. If it is the neighbour's, that member may no
 * longer qualify, so the search restarts. Any other Alive member may be nearer than the neighbour. */
void neighbour_member_changed(selkie *engine, uint32_t slot) {
    if (!EXTENDED(engine->config.neighbour_probes > 0)) {
        return; /* the neighbour is never probed */
    }
    if (slot == engine->neighbour.slot) {
        neighbour_reset(engine);
    } else if (is_alive(engine, slot)) {
        consider_as_neighbour(engine, view_hash(engine, engine->identity.as.bytes), slot);
    }
}

/* Continues the search at `next_slot`, and returns the slot of the nearest member so far, or SELKIE_NO_SLOT.
 * Each call covers a limited number of slots, so that a large table does not delay a probe. */
uint32_t neighbour_find(selkie *engine) {
    enum { MAX_SLOTS_PER_CALL = 1000 };
    struct neighbour *neighbour = &engine->neighbour;
    uint32_t end = neighbour->next_slot + MAX_SLOTS_PER_CALL;
    if (end > engine->members.used_slots) {
        end = engine->members.used_slots;
    }
    bool has_slots_to_search = neighbour->next_slot < end; /* if not, we save computing the hash */
    uint64_t our_hash = has_slots_to_search ? view_hash(engine, engine->identity.as.bytes) : 0;
    for (; neighbour->next_slot < end; neighbour->next_slot++) {
        if (is_alive(engine, neighbour->next_slot)) {
            consider_as_neighbour(engine, our_hash, neighbour->next_slot);
        }
    }
    return neighbour->slot;
}

/* Finds our neighbour: the Alive member whose identity hash follows ours on the ring of all hashes (P6.19). A member's
 * distance is its hash minus ours, modulo 2^64. Each data ring multiplies the distances of the ring before it by an odd
 * number. The search goes through the slots in order, and may take several calls. */
#include "engine/neighbour.h"

#include "engine/state.h"
#include "engine/view.h"

/* It is odd, so different hashes stay different. Multiplying a distance is the same as multiplying both hashes, so all
 * members agree on the order of each ring. */
#define RING_FACTOR UINT64_C(0x9e3779b97f4a7c15)

static uint32_t data_ring_count(const selkie *engine) {
    return state_has_data(engine) ? DATA_RINGS : 0;
}

static void forget_probe_neighbour(selkie *engine) {
    engine->neighbour.slot = SELKIE_NO_SLOT;
    engine->neighbour.distance = UINT64_MAX;
    engine->neighbour.next_slot = 0;
}

static void forget_data_neighbour(selkie *engine, uint32_t ring) {
    engine->data->neighbours[ring].slot = SELKIE_NO_SLOT;
    engine->data->neighbours[ring].distance = UINT32_MAX;
    engine->neighbour.next_slot = 0;
}

void neighbour_reset(selkie *engine) {
    forget_probe_neighbour(engine);
    for (uint32_t ring = 0; ring < data_ring_count(engine); ring++) {
        forget_data_neighbour(engine, ring);
    }
}

static bool is_alive(const selkie *engine, uint32_t slot) {
    return members_slot_in_use(&engine->members, slot) && members_state(&engine->members, slot) == SELKIE_ALIVE;
}

/* Makes the member in this slot our neighbour on each ring on which it is nearer than the current neighbour. */
static void consider_as_neighbour(selkie *engine, uint64_t our_hash, uint32_t slot) {
    uint64_t distance = view_hash(engine, members_identity(&engine->members, slot)) - our_hash;
    if (distance < engine->neighbour.distance) {
        engine->neighbour.slot = slot;
        engine->neighbour.distance = distance;
    }
    if (!state_has_data(engine)) {
        return;
    }
    struct data_neighbour *neighbours = engine->data->neighbours;
    for (uint32_t ring = 0; ring < DATA_RINGS; ring++) {
        distance *= RING_FACTOR;
        if (distance >> 32 <= neighbours[ring].distance) {
            neighbours[ring].slot = slot;
            neighbours[ring].distance = (uint32_t)(distance >> 32);
        }
    }
}

/* Where the member is our neighbour, it may no longer qualify, so the search restarts. The other rings keep their
 * neighbours, because a search of a large table takes many calls. */
void neighbour_member_changed(selkie *engine, uint32_t slot) {
    if (!EXTENDED(engine->config.neighbour_probes > 0) && !state_has_data(engine)) {
        return; /* no neighbour is ever used */
    }
    if (slot == engine->neighbour.slot) {
        forget_probe_neighbour(engine);
    }
    for (uint32_t ring = 0; ring < data_ring_count(engine); ring++) {
        if (slot == engine->data->neighbours[ring].slot) {
            forget_data_neighbour(engine, ring);
        }
    }
    if (is_alive(engine, slot)) {
        consider_as_neighbour(engine, view_hash(engine, engine->identity.as.bytes), slot);
    }
}

/* Each call covers a limited number of slots, so that a large table does not delay a packet. */
void neighbour_continue_search(selkie *engine) {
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
}

uint32_t neighbour_find(selkie *engine) {
    neighbour_continue_search(engine);
    return engine->neighbour.slot;
}

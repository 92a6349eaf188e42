#include "engine/neighbour.h"

#include "engine/state.h"
#include "engine/view.h"

void neighbour_reset(selkie *engine) {
    engine->neighbour.slot = SELKIE_NO_SLOT;
    engine->neighbour.distance = UINT64_MAX;
    engine->neighbour.searched = 0;
}

static bool is_alive(const selkie *engine, uint32_t slot) {
    return members_has(&engine->members, slot) && members_state(&engine->members, slot) == SELKIE_ALIVE;
}

/* Makes the member in this slot our neighbour, if it is nearer on the ring than the current neighbour. */
static void consider_as_neighbour(selkie *engine, uint64_t our_hash, uint32_t slot) {
    uint64_t distance = view_hash(engine, members_identity(&engine->members, slot)) - our_hash;
    if (distance < engine->neighbour.distance) {
        engine->neighbour.slot = slot;
        engine->neighbour.distance = distance;
    }
}

void neighbour_member_changed(selkie *engine, uint32_t slot) {
    if (engine->config.neighbour_probes == 0) {
        return;
    }
    if (slot == engine->neighbour.slot) {
        neighbour_reset(engine);
    } else if (is_alive(engine, slot)) {
        consider_as_neighbour(engine, view_hash(engine, engine->identity.as.bytes), slot);
    }
}

uint32_t neighbour_find(selkie *engine) {
    enum { MAX_PER_CALL = 1000 };
    struct neighbour *neighbour = &engine->neighbour;
    uint32_t end = neighbour->searched + MAX_PER_CALL;
    if (end > engine->members.used_slots) {
        end = engine->members.used_slots;
    }
    uint64_t our_hash = neighbour->searched < end ? view_hash(engine, engine->identity.as.bytes) : 0;
    for (; neighbour->searched < end; neighbour->searched++) {
        if (is_alive(engine, neighbour->searched)) {
            consider_as_neighbour(engine, our_hash, neighbour->searched);
        }
    }
    return neighbour->slot;
}

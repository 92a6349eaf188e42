/* Compares the capacities of an engine's arrays. */
#include "fuzz/capacities.h"

#include "engine/state.h"
#include "fuzz/input.h"

void capacities_must_agree(const selkie *engine) {
    const struct members *members = &engine->members;
    const uint32_t slots = members->records.capacity;
    FUZZ_MUST(members->count <= members->used_slots && members->used_slots <= slots);
    FUZZ_MUST(members->order.capacity >= slots && members->position.capacity >= slots);
    FUZZ_MUST(slots == 0 || members->index.bucket_count > 0);
    FUZZ_MUST(engine->update_queue.entries.capacity >= slots);
    FUZZ_MUST(engine->broadcasts.items.capacity >= engine->broadcasts.backlog.count);
    FUZZ_MUST(!engine->data || engine->data->items.capacity >= engine->data->used_items);
}

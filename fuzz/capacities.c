/* Compares the capacities of an engine's arrays. */
#include "fuzz/capacities.h"

#include "engine/state.h"
#include "fuzz/input.h"

static void backlog_must_agree(const struct backlog *backlog) {
    /* Each entry may need its own bucket, unless there are fewer ranks than entries. */
    const uint64_t ranks = (uint64_t)backlog->size_count * backlog->reserved_levels;
    FUZZ_MUST(backlog->buckets.capacity >= backlog->entries.capacity || backlog->buckets.capacity >= ranks);
    FUZZ_MUST(backlog->count <= backlog->used_entries && backlog->used_entries <= backlog->entries.capacity);
    FUZZ_MUST(backlog->used_buckets <= backlog->buckets.capacity);
}

void capacities_must_agree(const selkie *engine) {
    const struct members *members = &engine->members;
    const uint32_t slots = members->records.capacity;
    FUZZ_MUST(members->count <= members->used_slots && members->used_slots <= slots);
    FUZZ_MUST(members->order.capacity >= slots && members->position.capacity >= slots);
    FUZZ_MUST(slots == 0 || members->index.bucket_count > 0);
    FUZZ_MUST(engine->update_queue.entry_links.capacity >= slots);
    backlog_must_agree(&engine->update_queue.backlog);
    backlog_must_agree(&engine->broadcasts.backlog);
    FUZZ_MUST(engine->broadcasts.items.capacity >= engine->broadcasts.backlog.count);
    FUZZ_MUST(!engine->data || engine->data->items.capacity >= engine->data->used_items);
}

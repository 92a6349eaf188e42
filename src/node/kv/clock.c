#include "node/kv/clock.h"

#include "node/kv/store.h"

void kv_clock_init(selkie_node *node, uint64_t date) {
    node->kv->clock = (struct kv_clock){.time_offset = date - node->now, .date_offset = date - node->now};
}

void kv_clock_observe(selkie_node *node, uint64_t time) {
    struct kv_clock *clock = &node->kv->clock;
    clock->latest = kv_max(clock->latest, time);
    if (time > node->now + clock->time_offset) {
        clock->time_offset = time - node->now;
    }
}

uint64_t kv_clock_tick(selkie_node *node) {
    struct kv_clock *clock = &node->kv->clock;
    const uint64_t time = kv_max(clock->latest + 1, node->now + clock->time_offset);
    if (time >= KV_TIME_END) {
        return 0;
    }
    kv_clock_observe(node, time);
    return time;
}

uint64_t kv_clock_date(const selkie_node *node) {
    return node->now + node->kv->clock.date_offset;
}

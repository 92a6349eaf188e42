#include "node/keys/dates.h"

#include <string.h>

#include "node/core/state.h"

static uint64_t wall_clock_ms(const selkie_node *node) {
    return node_date(node, node->now);
}

void key_dates_add(selkie_node *node, struct key_dates *dates) {
    dates->added_ms = wall_clock_ms(node);
    dates->used_until_ms = 0;
}

void key_dates_stop_use(selkie_node *node, struct key_dates *dates) {
    dates->used_until_ms = wall_clock_ms(node);
}

void key_dates_init(selkie_node *node) {
    struct keys *keys = &node->keys;
    for (uint32_t i = 0; i < keys->count; i++) {
        key_dates_add(node, &keys->dates[i]);
        for (uint32_t j = 0; j < keys->former_count; j++) {
            if (memcmp(keys->dates[i].hash, keys->former[j].hash, KEY_HASH_SIZE) == 0) {
                keys->dates[i] = keys->former[j];
            }
        }
    }
}

void key_dates_read(selkie_node *node, struct selkie_reader reader) {
    struct keys *keys = &node->keys;
    keys->former_count = 0;
    while (keys->former_count < SELKIE_KEYS_MAX) {
        struct key_dates *dates = &keys->former[keys->former_count];
        if (!selkie_get(&reader, dates->hash, KEY_HASH_SIZE) || !selkie_get_u64(&reader, &dates->added_ms) ||
            !selkie_get_u64(&reader, &dates->used_until_ms)) {
            return;
        }
        keys->former_count++;
    }
}

/* The primary key is still in use. */
void key_dates_put(const selkie_node *node, struct selkie_writer *writer) {
    for (uint32_t i = 0; i < node->keys.count; i++) {
        const struct key_dates *dates = &node->keys.dates[i];
        selkie_put(writer, dates->hash, KEY_HASH_SIZE);
        selkie_put_u64(writer, dates->added_ms);
        selkie_put_u64(writer, i == 0 ? wall_clock_ms(node) : dates->used_until_ms);
    }
}

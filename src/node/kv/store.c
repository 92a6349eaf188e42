#include "node/kv/store.h"

#include <stdarg.h>
#include <stdio.h>

/* The bound leaves later writes space above the time of any clock. */
uint64_t kv_wall_clock(const selkie_node *node) {
    const struct selkie_host *host = &node->host;
    const uint64_t time = host->wall_clock != NULL ? host->wall_clock(host->ctx) : node->now + node->kv->clock_offset;
    return min_u64(time, KV_TIME_END / 2);
}

uint32_t kv_random_below(const selkie_node *node, uint32_t count) {
    uint32_t number;
    node_random(node, &number, sizeof number);
    return (uint32_t)((uint64_t)number * count >> 32);
}

void kv_log(const selkie_node *node, enum selkie_log_level level, const char *format, ...) {
    if (node->host.log == NULL) {
        return;
    }
    char line[400]; /* enough for a key */
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    node->host.log(node->host.ctx, level, line);
}

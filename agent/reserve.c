#include "agent/reserve.h"

#include "agent/agent_state.h"
#include "cli/memory.h"

#include <jansson.h>
#include <stdlib.h>

enum {
    FOR_AGENT = 512 << 10,
    FOR_MEMBER = 8 << 10,   /* its description, with tags, as an object and as text */
    FOR_INSTANCE = 4 << 10, /* the same for a service instance */
    FOR_HISTORY_BYTE = 12   /* `\\xff`, in a buffer that doubles as it grows */
};

void reserve_init(void) {
    (void)uv_replace_allocator(memory_try_malloc, memory_try_realloc, memory_try_calloc, free);
    json_set_alloc_funcs(memory_try_malloc, free);
    (void)memory_reserve(FOR_AGENT);
}

static size_t count_instances(const selkie_node *node) {
    struct selkie_cursor members = {0};
    struct selkie_node_member member;
    struct selkie_node_instance instance;
    size_t count = 0;
    while (selkie_node_next(node, &members, &member)) {
        for (struct selkie_cursor instances = {0}; selkie_node_next_instance(&member, &instances, &instance);) {
            count++;
        }
    }
    return count;
}

bool reserve_is_enough(const struct agent *agent, enum reserve_need need) {
    size_t size = FOR_AGENT;
    if (need == NEEDS_MEMBERS) {
        size += (size_t)selkie_member_count(selkie_node_engine(agent->member.node)) * FOR_MEMBER;
        size += count_instances(agent->member.node) * FOR_INSTANCE;
    } else if (need == NEEDS_HISTORY) {
        size += history_size(&agent->history) * FOR_HISTORY_BYTE;
    }
    return memory_reserve(size);
}

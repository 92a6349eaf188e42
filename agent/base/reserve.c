#include "agent/base/reserve.h"

#include "agent/agent_state.h"
#include "cli/memory.h"

#include <jansson.h>
#include <stdlib.h>

enum {
    FOR_AGENT = 512 << 10, /* also covers the instances of one member: lists are written member by member */
    FOR_MEMBER = 8 << 10,  /* its description, with tags, as an object and as text */
    FOR_HISTORY_BYTE = 12  /* `\\xff`, in a buffer that doubles as it grows */
};

void reserve_init(void) {
    (void)uv_replace_allocator(memory_try_malloc, memory_try_realloc, memory_try_calloc, free);
    json_set_alloc_funcs(memory_try_malloc, free);
    (void)memory_reserve(FOR_AGENT);
}

bool reserve_is_enough(const struct agent *agent, enum reserve_need need) {
    size_t size = FOR_AGENT;
    if (need == NEEDS_MEMBERS) {
        size += (size_t)selkie_member_count(selkie_node_engine(agent->member.node)) * FOR_MEMBER;
    } else if (need == NEEDS_HISTORY) {
        size += history_size(&agent->history) * FOR_HISTORY_BYTE;
    }
    return memory_reserve(size);
}

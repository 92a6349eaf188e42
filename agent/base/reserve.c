#include "agent/base/reserve.h"

#include "cli/memory.h"

#include <jansson.h>
#include <stdlib.h>
#include <uv.h>

enum { FOR_AGENT = 512 << 10 }; /* also covers the instances of one member: lists are written member by member */

void reserve_init(void) {
    (void)uv_replace_allocator(memory_try_malloc, memory_try_realloc, memory_try_calloc, free);
    json_set_alloc_funcs(memory_try_malloc, free);
    (void)memory_reserve(FOR_AGENT);
}

bool reserve_is_enough(size_t extra_size) {
    return memory_reserve(FOR_AGENT + extra_size);
}

/* An emergency memory reserve, so that the agent keeps running and answering requests when allocations fail. The pages
 * are never written, so they are only accounted for. */
#ifndef SELKIE_AGENT_BASE_RESERVE_H
#define SELKIE_AGENT_BASE_RESERVE_H

#include <stdbool.h>
#include <stddef.h>

/* Call this first: libuv and jansson use the reserve, too. */
void reserve_init(void);

/* Returns true if there is enough memory for a small request, and this many bytes more. */
bool reserve_is_enough(size_t extra_size);

#endif

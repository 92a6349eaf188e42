/* Resolves the host names of seeds. Each lookup has its own thread, because it can block for half a minute if a name
 * server does not respond. Nobody joins these threads, so they do not delay the process's exit. */
#ifndef SELKIE_UV_LOOKUP_H
#define SELKIE_UV_LOOKUP_H

#include <stdbool.h>
#include <stdint.h>

struct selkie_uv_inner;
struct lookups;

/* Initializes the state that lookups share. Returns 0 or a libuv error. */
int lookups_open(struct selkie_uv_inner *inner);

/* Abandons all pending lookups. Close the async handle `found` only after this call. */
void lookups_close(struct selkie_uv_inner *inner);

/* Resolves `hosts`, which is input for hosts_read or `srv:NAME`, and passes the result to selkie_node_resolved. Set
 * `is_list` if `hosts` is not the seed itself, so that an error message names the host. */
void lookup_start(struct selkie_uv_inner *inner, uint32_t number, const char *hosts, bool is_list);

#endif

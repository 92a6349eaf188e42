/* Tells an engine which members share a machine, and so fall silent together when it crashes. Only the node needs that:
 * to any other engine, each member is a machine of its own. */
#ifndef SELKIE_PRIVATE_MACHINES_H
#define SELKIE_PRIVATE_MACHINES_H

#include "selkie/selkie.h"

#ifdef __cplusplus /* the amalgamation has this header, and also compiles as C++ */
extern "C" {
#endif

struct selkie_machines {
    /* Members share a machine if this many of the first bytes of their addresses are equal (P7.36). */
    uint16_t prefix_size;

    /* Returns the slot of a member to probe out of turn, or SELKIE_NO_SLOT (P6.23). `failed_slot` is the member whose
     * probe has just failed, or SELKIE_NO_SLOT. It gets the runtime's `ctx`, and may call the read-only functions. */
    uint32_t (*find_next_target)(void *ctx, uint32_t failed_slot);
};

/* The engine keeps the pointer, so *machines must outlive it. */
SELKIE_API void selkie_set_machines(selkie *engine, const struct selkie_machines *machines);

#ifdef __cplusplus
}
#endif

#endif

/* Updates, from a packet or from the caller. */
#ifndef SELKIE_ENGINE_UPDATE_H
#define SELKIE_ENGINE_UPDATE_H

#include "engine/state.h"

/* Asks the hook check_update, which has to be set. */
bool is_rejected_update(const selkie *engine, const struct selkie_member *update);

/* Handles an update. `slot` is that of its address, as far as the caller knows, or SELKIE_NO_SLOT. Call
 * connection_adjust after the last one of a packet or call. */
void handle_update(selkie *engine, uint32_t slot, struct selkie_member *update, bool disseminate);

#endif

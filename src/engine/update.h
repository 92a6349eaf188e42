/* The entry point for updates, whether they come from a packet or from selkie_apply_many. */
#ifndef SELKIE_ENGINE_UPDATE_H
#define SELKIE_ENGINE_UPDATE_H

#include "engine/state.h"

/* Returns true if the hook check_update rejects the update (P18.28). The hook must be set. */
bool is_rejected_update(const selkie *engine, const struct selkie_member *update);

/* Handles one update. With `disseminate`, a change is queued for gossip. Call connection_adjust after the last update
 * of a batch (P12.3). */
void handle_update(selkie *engine, struct selkie_member *update, bool disseminate);

#endif

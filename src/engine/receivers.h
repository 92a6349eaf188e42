/* Sends one message to several random members. */
#ifndef SELKIE_ENGINE_SPREAD_H
#define SELKIE_ENGINE_SPREAD_H

#include "engine/state.h"

void spread_to_active(selkie *engine, enum selkie_message message, uint32_t count);
void spread_to_down(selkie *engine, enum selkie_message message, uint32_t count);
void spread_broadcasts(selkie *engine);

/* Chooses random members one by one. With refutable_down suspects come last, because they probably do not receive
 * packets. It remembers up to 12 suspects that it passed, and treats further ones like alive members. */
enum { SPREAD_PASSED_MAX = 12 };
struct spread_choice {
    struct members_sample sample;
    uint32_t passed_count;
    uint32_t passed[SPREAD_PASSED_MAX]; /* slots of suspects that were passed over */
};

struct spread_choice spread_begin(selkie *engine); /* among all active members */

/* Returns the slot of the next one, or SELKIE_NO_SLOT. */
uint32_t spread_choose(const selkie *engine, struct spread_choice *choice);

#endif

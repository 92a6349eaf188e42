/* Sends one message to several random members. */
#ifndef SELKIE_ENGINE_RECEIVERS_H
#define SELKIE_ENGINE_RECEIVERS_H

#include "engine/state.h"

void send_to_random_active(selkie *engine, enum selkie_message message, uint32_t count);
void send_to_random_down(selkie *engine, enum selkie_message message, uint32_t count);
void send_broadcasts_to_random(selkie *engine);

/* Chooses random members one by one. With refutable_down suspects come last, because they probably do not receive
 * packets. It remembers up to 12 suspects that it passed, and treats further ones like alive members. */
enum { RECEIVERS_DEFERRED_MAX = 12 };
struct receivers {
    struct members_sample sample;
    uint32_t deferred_count;
    uint32_t deferred[RECEIVERS_DEFERRED_MAX]; /* slots of suspects that were passed over */
};

struct receivers receivers_begin(selkie *engine); /* among all active members */

/* Returns the slot of the next one, or SELKIE_NO_SLOT. */
uint32_t receivers_next(const selkie *engine, struct receivers *receivers);

#endif

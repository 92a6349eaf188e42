/* Chooses random receivers, and sends a message to each of them (P13.13). */
#ifndef SELKIE_ENGINE_RECEIVERS_H
#define SELKIE_ENGINE_RECEIVERS_H

#include "engine/state.h"

/* Send a message to up to `count` random active members, or Down members that may return. */
void send_to_random_active(selkie *engine, enum selkie_message message, uint32_t count);
void send_to_random_down(selkie *engine, enum selkie_message message, uint32_t count);

/* Implements selkie_send_broadcasts (P14.11). */
void send_broadcasts_to_random(selkie *engine);

/* An iterator that draws random receivers. With refutable_down, suspects are deferred to the end, because they probably
 * do not receive packets (P13.14). Up to 12 suspects are deferred, and further suspects are treated like Alive
 * members. */
enum { RECEIVERS_DEFERRED_MAX = 12 };
struct receivers {
    struct members_sample sample;
    uint32_t deferred_count;
    uint32_t deferred[RECEIVERS_DEFERRED_MAX]; /* the slots of the deferred suspects */
};

struct receivers receivers_begin(selkie *engine); /* draws from all active members */

/* Returns the slot of the next receiver, or SELKIE_NO_SLOT if there are no more. */
uint32_t receivers_next(const selkie *engine, struct receivers *receivers);

#endif

/* Handles updates about the local member, identity changes, and leaving. */
#ifndef SELKIE_ENGINE_OURSELVES_H
#define SELKIE_ENGINE_OURSELVES_H

#include "engine/state.h"

/* Handles a final update that we are Down, which cannot be refuted. We rejoin under a new identity, or become Undead
 * (P8.5). */
void ourselves_on_final_down(selkie *engine);

/* Refutes an update that we are Suspect at this incarnation (P8.2). */
void ourselves_on_suspect(selkie *engine, uint16_t incarnation);

/* Refutes an update that we are Down at this incarnation, which is not final (P8.3). */
void ourselves_on_refutable_down(selkie *engine, uint16_t incarnation);

/* Handles an update in which our address has another identity that wins against ours (P8.10). */
void ourselves_on_newer_identity(selkie *engine, const void *identity);

/* Implements selkie_change_identity (P21.6, P21.8). `identity` is aligned. */
void ourselves_change_identity(selkie *engine, const void *identity);

/* Implements selkie_leave: gossips our leave update, and becomes Undead (P21.3). */
void ourselves_leave(selkie *engine);

#endif

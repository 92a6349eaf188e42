/* Updates about ourselves, and what we tell others about us. */
#ifndef SELKIE_ENGINE_OURSELVES_H
#define SELKIE_ENGINE_OURSELVES_H

#include "engine/state.h"

/* A member says that we are down. */
void ourselves_on_final_down(selkie *engine);

/* A member suspects us at this incarnation. */
void ourselves_on_suspect(selkie *engine, uint16_t incarnation);

/* A member declared us down at this incarnation, which we can refute. */
void ourselves_on_refutable_down(selkie *engine, uint16_t incarnation);

/* A member says that our address belongs to another identity. */
void ourselves_on_newer_identity(selkie *engine, const void *identity);

/* Changes our identity. `identity` is aligned. */
void ourselves_change_identity(selkie *engine, const void *identity);

/* Tells the cluster that we leave. */
void ourselves_leave(selkie *engine);

#endif

/* Creates and frees engines. selkie.h declares the public functions of create.c. */
#ifndef SELKIE_ENGINE_CREATE_H
#define SELKIE_ENGINE_CREATE_H

#include "engine/state.h"

/* Returns how many accusers a suspicion stores: the first accuser, and one for each confirmation. */
uint32_t max_accusers_for(uint8_t required_confirmations);

/* Frees an engine that was created with an allocator, including one whose creation failed halfway. */
void free_engine(selkie *engine);

#endif

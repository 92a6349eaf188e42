/* Handlers of the key-value store: `--on kv:PREFIX=PROGRAM`.
 *
 * They have no queue of events. A run reads the current state of the entries that have changed, or in a *full run* of
 * all entries. The changes count as delivered only when the run has succeeded. */
#ifndef SELKIE_AGENT_HANDLERS_KV_HANDLERS_H
#define SELKIE_AGENT_HANDLERS_KV_HANDLERS_H

#include "agent/handlers/handlers.h"

/* The parts of handlers_use_settings and handlers_stop that concern the store. */
void kv_handlers_use_settings(struct handlers *handlers);
void kv_handlers_stop(struct handlers *handlers);

/* Logs a warning on a system where a handler can outlive the agent. */
void kv_handlers_warn_if_unprotected(const struct log *log);

#endif

/* Explains states of the store to the user: what is wrong, and what to do. */
#ifndef SELKIE_AGENT_KV_DIAGNOSIS_H
#define SELKIE_AGENT_KV_DIAGNOSIS_H

#include "cli/error.h"

struct agent;

/* Says why the store is not synced yet. */
void kv_explain_unsynced(const struct agent *agent, struct error *reason);

#endif

/* Explains states of the store to the user: what is wrong, and what to do. */
#ifndef SELKIE_AGENT_KV_DIAGNOSIS_H
#define SELKIE_AGENT_KV_DIAGNOSIS_H

#include "cli/error.h"
#include "cli/json.h"
#include "selkie/node.h"

struct agent;

/* Says why the store is not synced yet. */
void kv_explain_unsynced(const struct agent *agent, struct error *reason);

/* Returns true, and says why, if a delete finds no entry while the store has entries that the user may have meant. */
bool kv_explain_missed_delete(const selkie_node *node, const char *key, bool is_ephemeral, struct error *warning);

/* Adds to the field "warning" of a response. */
void kv_add_warning(json_t *response, const char *warning);

#endif

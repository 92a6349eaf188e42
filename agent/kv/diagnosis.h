/* Explains states of the store to the user: what is wrong, and what to do. */
#ifndef SELKIE_AGENT_KV_DIAGNOSIS_H
#define SELKIE_AGENT_KV_DIAGNOSIS_H

#include "cli/error.h"
#include "cli/json.h"
#include "selkie/node.h"

struct kv_store;

#define KV_WAITS_FOR_SEEDS_TEXT                                                                                        \
    "it waits for its seeds, because too few of them or of its former members have answered. Check --join and the "    \
    "firewalls. Only if the cluster is new or its store is lost, run `selkie kv init`"

/* Says why the store is not synced yet. */
void kv_explain_unsynced(const struct kv_store *store, struct error *reason);

/* Returns true, and says why, if other members may have values for the keys that this agent lacks. */
bool kv_explain_unseen_values(const struct kv_store *store, struct error *reason);

/* Says why a wait has failed. `missing` has the names of result->missing. */
void kv_explain_failed_wait(const struct kv_store *store, const struct selkie_kv_wait_result *result,
                            const json_t *missing, uint64_t timeout_us, struct error *reason);

/* Returns true, and says why, if a delete finds no entry while the store has entries that the user may have meant. */
bool kv_explain_missed_delete(const selkie_node *node, const char *key, bool is_ephemeral, struct error *warning);

/* Adds to the field "warning" of a response. */
void kv_add_warning(json_t *response, const char *warning);

/* Returns the size and the state of the store, without any key or value; null if it is off. */
json_t *kv_describe_status(const struct kv_store *store);

#endif

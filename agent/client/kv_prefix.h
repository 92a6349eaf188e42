/* Deletes the entries with a prefix, for `selkie kv delete --prefix` and `selkie kv import --replace`.
 *
 * The command lists the entries, and then deletes them in batches. So a dry run does the same work up to that point, and
 * no request holds up the agent's loop. A function that fails sets *code to the exit status. */
#ifndef SELKIE_AGENT_CLIENT_KV_PREFIX_H
#define SELKIE_AGENT_CLIENT_KV_PREFIX_H

#include "agent/client/kv.h"

/* Refuses a prefix that is not valid or is reserved, and an empty prefix without --force. */
bool kv_prefix_check_deletable(const struct kv_options *options, const char *prefix, struct error *error);

/* Returns an object with the size of each value, by key, for the shared entries that
 * are not reserved, or NULL. Warns of the other entries, since they stay. */
json_t *kv_prefix_list(const struct kv_options *options, const char *prefix, int *code, struct error *error);

/* These take such an object. A dry run deletes nothing, and its report names the keys. */
bool kv_prefix_delete(const struct kv_options *options, json_t *sizes, int *code, struct error *error);
void kv_prefix_print_deleted(const struct kv_options *options, json_t *sizes);
void kv_prefix_put_deleted(json_t *result, const struct kv_options *options, json_t *sizes);

#endif

/* What the actions of `selkie kv` share: requests that write, listings, and warnings. A function that fails sets *code
 * to the exit status. */
#ifndef SELKIE_COMMANDS_KV_REQUEST_H
#define SELKIE_COMMANDS_KV_REQUEST_H

#include "commands/kv.h"

enum {
    KV_BATCH_SIZE_MAX = 60 << 10, /* the body of a request has at most 64 KiB */
    KV_KEYS_SHOWN = 20            /* of a list in a report */
};

/* Prints a warning, unless it is the same as the previous one: each request of a command may get it. */
[[gnu::format(printf, 1, 2)]]
void kv_warn(const char *format, ...);

/* For a prefix that has matched nothing. Returns false if it has no wildcard. */
bool kv_warn_of_wildcard(const char *prefix);

/* Returns "entry" or "entries". */
const char *kv_noun(uint64_t count);

/* Makes the request wait for the confirmation, if the options say so. */
void kv_put_wait(json_t *body, const struct kv_options *options);

/* Like client_request, and prints the warning of the response. */
json_t *kv_post(const struct kv_options *options, const char *target, json_t *body, int *code, struct error *error);
json_t *kv_post_text(const struct kv_options *options, const char *target, const char *body, int *code,
                     struct error *error);

/* With --wait, waits until the agent's writes so far are confirmed. */
bool kv_confirm(const struct kv_options *options, int *code, struct error *error);

/* Returns the field "kv" of the agent's description. The caller frees it. */
json_t *kv_request_status(const struct kv_options *options, int *code, struct error *error);

/* Takes that field, or NULL. Returns why the agent may lack entries of its cluster, as a static string, or NULL. */
const char *kv_why_behind(const json_t *status);

/* Takes that field, or NULL. Warns if other members have orphans, which the agent may lack. */
void kv_warn_of_orphan_holders(const json_t *status);

/* Asks the agent, and warns if none of its seeds has answered, or if it has found no other member. */
void kv_warn_if_alone(const struct kv_options *options);

/* Returns the path with one parameter, and with `stale` if the options say so. The caller frees the target. */
char *kv_make_target(const struct kv_options *options, const char *path, const char *name, const char *text);

/* Passes each entry with the prefix to the callback, which may change it. Returns false also if the listing is
 * incomplete, and without a message if standard output has failed. */
typedef void kv_on_entry(void *context, json_t *entry);
bool kv_request_entries(const struct kv_options *options, const char *prefix, kv_on_entry *on_entry, void *context,
                        int *code, struct error *error);

/* Sends all pages of POST /v1/kv/endorse with this body, which it frees. Returns the list of records, or NULL. */
json_t *kv_request_endorsement(const struct client_options *options, json_t *body, int *code, struct error *error);

/* ---- Deleting a prefix ----
 *
 * Deletes the entries with a prefix, for `selkie kv delete --prefix` and `selkie kv import --replace`.
 *
 * The command lists the entries, and then deletes them in batches. So a dry run does the same work up to that point, and
 * no request holds up the agent's loop. A function that fails sets *code to the exit status. */

/* Refuses a prefix that is not valid or is reserved, and an empty prefix without --force. */
bool kv_prefix_check_deletable(const struct kv_options *options, const char *prefix, struct error *error);

/* Returns an object with the size of each value, by key, for the shared entries that
 * are not reserved, or NULL. Warns of the other entries, since they stay. */
json_t *kv_prefix_list(const struct kv_options *options, const char *prefix, int *code, struct error *error);

/* These take such an object. A dry run checks the same, deletes nothing, and its report names the keys. */
bool kv_prefix_check_rights(const struct kv_options *options, json_t *sizes, int *code, struct error *error);
bool kv_prefix_delete(const struct kv_options *options, json_t *sizes, int *code, struct error *error);
void kv_prefix_print_deleted(const struct kv_options *options, json_t *sizes);
void kv_prefix_put_deleted(json_t *result, const struct kv_options *options, json_t *sizes);

/* Sends one request, and frees the list of keys. */
bool kv_delete_keys(const struct kv_options *options, json_t *keys, int *code, struct error *error);

#endif

/* The actions of `selkie kv`. Each takes the words after its name, which end with NULL, and returns the exit status. */
#ifndef SELKIE_COMMANDS_KV_H
#define SELKIE_COMMANDS_KV_H

#include "commands/client.h"

struct kv_options {
    struct client_options common;
    uint64_t ttl_us;     /* 0: no expiry */
    uint64_t disks;      /* 0: the default rule applies */
    uint64_t timeout_us; /* 0: not given */
    bool ephemeral, wait, stale, prefix, replace, dry_run, force, orphans, missing;
};

typedef int kv_action(const struct kv_options *options, const char *const *words, struct error *error);

kv_action kv_action_get, kv_action_list, kv_action_watch, kv_action_export;          /* kv_read.c */
kv_action kv_action_set, kv_action_delete, kv_action_delete_prefix, kv_action_merge; /* kv_write.c */
kv_action kv_action_init;                                                            /* kv_write.c */
kv_action kv_action_endorse;                                                         /* kv_endorse.c */
kv_action kv_action_import, kv_action_replace;                                       /* kv_import.c */

#endif

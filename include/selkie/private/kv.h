/* What the agent and the Python package need of the key-value store beyond selkie/kv.h. */
#ifndef SELKIE_PRIVATE_KV_H
#define SELKIE_PRIVATE_KV_H

#include "selkie/node.h"

/* Saves the time for signing on a node that only tries writes out: nobody would accept its records. Rights and quotas
 * still apply. */
SELKIE_API void selkie_node_kv_skip_signatures(struct selkie_node *node);

/* Like selkie_node_kv_set, selkie_node_kv_validate and selkie_node_kv_delete, but these allow a reserved key. */
SELKIE_API int selkie_node_kv_set_reserved(struct selkie_node *node, const struct selkie_kv_entry *entry) SELKIE_CHECK;
SELKIE_API const char *selkie_node_kv_validate_reserved(const struct selkie_node *node,
                                                        const struct selkie_kv_entry *entry,
                                                        char text[SELKIE_ERRMSG_SIZE]);
SELKIE_API int selkie_node_kv_delete_reserved(struct selkie_node *node, const char *key,
                                              bool is_ephemeral) SELKIE_CHECK;

/* Like selkie_node_kv_set_reserved, but never fails with KV_FULL. It is for an ephemeral entry that replaces an entry of
 * the previous run. */
SELKIE_API int selkie_node_kv_set_over_limit(struct selkie_node *node,
                                             const struct selkie_kv_entry *entry) SELKIE_CHECK;

/* Returns true if this node is not synced, and knows of a seed, a member or a file aside that may have further entries. */
SELKIE_API bool selkie_node_kv_may_lack_entries(const struct selkie_node *node);

/* The same as has_met_member of the status, but for a member on another machine. */
SELKIE_API bool selkie_node_kv_has_met_machine(const struct selkie_node *node);

/* Returns the part of kv_link_timeouts that was counted while this node heard no member at all, or just
 * afterwards. */
SELKIE_API uint64_t selkie_node_kv_isolated_timeouts(const struct selkie_node *node);

/* What a wait covers. */
enum selkie_kv_wait_scope {
    SELKIE_KV_WAIT_CLUSTER,  /* as selkie_node_kv_wait */
    SELKIE_KV_WAIT_LIVE,     /* the same, but the live members are enough, also if this machine may be cut off */
    SELKIE_KV_WAIT_MEMORY,   /* the live members have the writes. It needs no file, and ignores superseded writes */
    SELKIE_KV_WAIT_EXCHANGE, /* the same, and this node has all that they had */
    SELKIE_KV_WAIT_FILE      /* all entries so far are in this node's file, if it has one. No member is asked */
};

/* Like selkie_node_kv_wait_disks, with a scope. */
SELKIE_API int selkie_node_kv_wait_for(struct selkie_node *node, enum selkie_kv_wait_scope scope, uint32_t disks,
                                       uint64_t timeout_us, uint64_t *id) SELKIE_CHECK;

/* Returns the mark that the members have to confirm for this open wait, or 0 if there is none. */
SELKIE_API uint64_t selkie_node_kv_mark_of_wait(const struct selkie_node *node, uint64_t wait);

/* Returns true if the active member at this address has confirmed that mark, and so has the writes of that wait. */
SELKIE_API bool selkie_node_kv_has_confirmed(const struct selkie_node *node, const struct selkie_inet *address,
                                             uint64_t mark);

#endif

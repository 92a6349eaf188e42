/* Keeps a reload with the wrong key file from taking the agent out of its cluster, or into another one. */
#ifndef SELKIE_AGENT_RUNTIME_KEY_GUARD_H
#define SELKIE_AGENT_RUNTIME_KEY_GUARD_H

#include "agent/settings/key_file.h"

enum { KEY_HISTORY_MAX = 64 };

/* The fingerprints of the latest keys that the agent has had since its start. Start with all fields zero. */
struct key_history {
    char fingerprints[KEY_HISTORY_MAX][SELKIE_FINGERPRINT_SIZE];
    size_t next;            /* the index that is overwritten next */
    bool has_replaced_all;  /* a reload has replaced all keys at once */
    uint64_t previous_acks; /* the acks that the node had received before that reload */
};

/* Call this with the running keys before they change. */
void key_history_add(struct key_history *history, const struct cluster_keys *keys);

/* Returns the fingerprint of one of these keys that the history has, or NULL. */
const char *key_history_find(const struct key_history *history, const struct cluster_keys *keys);

/* Call this before a reload changes the keys. */
void key_guard_note_reload(struct key_history *history, const selkie_node *node, const struct cluster_keys *running,
                           const struct cluster_keys *next);

/* Returns the number of live agents from which the node would be cut off, if `next` has none of the running keys.
 * Returns 0 if the running keys are probably the wrong ones: at least as many agents have failed, or no member has
 * answered since a reload brought these keys. */
size_t key_guard_count_cut_off(const struct key_history *history, const selkie_node *node,
                               const struct cluster_keys *running, const struct cluster_keys *next);

#endif

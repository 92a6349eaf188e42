#include "agent/runtime/key_guard.h"

#include "selkie/private/census.h"

#include <string.h>

static const char *find_key(const struct key_history *history, const unsigned char *key) {
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
    selkie_key_fingerprint(key, fingerprint);
    for (size_t i = 0; i < KEY_HISTORY_MAX; i++) {
        if (strcmp(history->fingerprints[i], fingerprint) == 0) {
            return history->fingerprints[i];
        }
    }
    return NULL;
}

void key_history_add(struct key_history *history, const struct cluster_keys *keys) {
    for (size_t i = 0; i < keys->count; i++) {
        const unsigned char *key = keys->bytes + i * SELKIE_KEY_SIZE;
        if (find_key(history, key) == NULL) {
            selkie_key_fingerprint(key, history->fingerprints[history->next]);
            history->next = (history->next + 1) % KEY_HISTORY_MAX;
        }
    }
}

const char *key_history_find(const struct key_history *history, const struct cluster_keys *keys) {
    const char *found = NULL;
    for (size_t i = 0; i < keys->count && found == NULL; i++) {
        found = find_key(history, keys->bytes + i * SELKIE_KEY_SIZE);
    }
    return found;
}

static bool replaces_all(const struct cluster_keys *running, const struct cluster_keys *next) {
    return running->count > 0 && next->count > 0 && cluster_keys_count_shared(running, next) == 0;
}

static uint64_t count_acks(const selkie_node *node) {
    struct selkie_stats stats;
    selkie_get_stats(selkie_node_engine(node), &stats);
    return stats.ack_received;
}

void key_guard_note_reload(struct key_history *history, const selkie_node *node, const struct cluster_keys *running,
                           const struct cluster_keys *next) {
    key_history_add(history, running);
    if (replaces_all(running, next)) {
        history->has_replaced_all = true;
        history->previous_acks = count_acks(node);
    }
}

size_t key_guard_count_cut_off(const struct key_history *history, const selkie_node *node,
                               const struct cluster_keys *running, const struct cluster_keys *next) {
    /* An agent that hears nobody is slow to list the others as failed, and must be able to undo its mistake at once. */
    const bool is_unanswered = history->has_replaced_all && count_acks(node) == history->previous_acks;
    if (!replaces_all(running, next) || is_unanswered) {
        return 0;
    }
    size_t live = 0, failed = 0;
    struct selkie_node_member member;
    for (struct selkie_cursor cursor = {0}; selkie_node_next(node, &cursor, &member);) {
        if (member.is_self || selkie_kind_is_program(selkie_node_kind_of(node, &member.address))) {
            continue;
        }
        if (member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT) {
            live++;
        } else if (member.status == SELKIE_MEMBER_FAILED) {
            failed++;
        }
    }
    return live > failed ? live : 0;
}

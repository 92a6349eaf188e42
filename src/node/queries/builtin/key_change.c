#include "node/queries/builtin/key_change.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "node/core/state.h"
#include "selkie/key_file.h"

/* A pending change: the resulting keys, and the key that is installed, used or removed. */
struct plan {
    struct selkie_keys keys;
    unsigned char key[SELKIE_KEY_SIZE];
    bool is_done; /* the change has no effect, because it was applied before */
};

static unsigned char *key_at(struct selkie_keys *keys, size_t index) {
    return keys->bytes + index * SELKIE_KEY_SIZE;
}

/* Returns the index of the key with this fingerprint, or keys->count. */
static size_t find_key(struct selkie_keys *keys, const char *fingerprint) {
    char text[SELKIE_FINGERPRINT_SIZE];
    size_t i = 0;
    while (i < keys->count && strcmp(selkie_key_fingerprint(key_at(keys, i), text), fingerprint) != 0) {
        i++;
    }
    return i;
}

static const char *prepare_install(struct plan *plan, const char *digits) {
    struct selkie_keys given;
    char fingerprint[SELKIE_FINGERPRINT_SIZE];
    if (selkie_keys_read(&given, digits, strlen(digits)) != 0) {
        return "this is not a key";
    }
    memcpy(plan->key, given.bytes, sizeof plan->key);
    sodium_memzero(&given, sizeof given);
    plan->is_done = find_key(&plan->keys, selkie_key_fingerprint(plan->key, fingerprint)) < plan->keys.count;
    if (plan->is_done) {
        return NULL;
    }
    if (plan->keys.count == SELKIE_KEYS_MAX) {
        return "it already has the maximum of 8 keys";
    }
    memcpy(key_at(&plan->keys, plan->keys.count++), plan->key, sizeof plan->key);
    return NULL;
}

static const char *prepare_use(struct plan *plan, const char *fingerprint) {
    struct selkie_keys *keys = &plan->keys;
    size_t index = find_key(keys, fingerprint);
    if (index == keys->count) {
        return "it does not have this key";
    }
    memcpy(plan->key, key_at(keys, index), sizeof plan->key);
    memmove(key_at(keys, 1), keys->bytes, index * SELKIE_KEY_SIZE);
    memcpy(keys->bytes, plan->key, sizeof plan->key);
    plan->is_done = index == 0;
    return NULL;
}

static const char *prepare_remove(struct plan *plan, const char *fingerprint) {
    struct selkie_keys *keys = &plan->keys;
    size_t index = find_key(keys, fingerprint);
    plan->is_done = index == keys->count;
    if (plan->is_done) {
        return NULL;
    }
    if (index == 0) { /* P31.11 */
        return "it encrypts with this key";
    }
    memcpy(plan->key, key_at(keys, index), sizeof plan->key);
    keys->count--;
    memmove(key_at(keys, index), key_at(keys, index + 1), (keys->count - index) * SELKIE_KEY_SIZE);
    return NULL;
}

static const struct action {
    const char *name, *done;
    const char *(*prepare)(struct plan *plan, const char *key); /* returns an error message, or NULL */
    int (*apply)(selkie_node *node, const void *key);
} actions[] = {{"install", "installed the key", prepare_install, keys_install},
               {"use", "now encrypting with the key", prepare_use, keys_use},
               {"remove", "removed the key", prepare_remove, keys_remove}};

static const struct action *find_action(const char *name) {
    for (size_t i = 0; i < sizeof actions / sizeof *actions; i++) {
        if (strcmp(actions[i].name, name) == 0) {
            return &actions[i];
        }
    }
    return NULL;
}

static void log_change(const selkie_node *node, const struct action *action, const unsigned char *key,
                       const struct selkie_inet *sender, const char *error) {
    char line[900], what[40], fingerprint[SELKIE_FINGERPRINT_SIZE], address[SELKIE_INET_TEXT_SIZE];
    struct selkie_node_member member = {.name = ""};
    if (node->host.log == NULL) {
        return;
    }
    (void)selkie_node_find(node, sender, &member);
    snprintf(what, sizeof what, error != NULL ? "cannot %s the key" : "%s",
             error != NULL ? action->name : action->done);
    snprintf(line, sizeof line, "%s %s, which %s%s%s asked for%s%s", what, selkie_key_fingerprint(key, fingerprint),
             member.name, member.name[0] != '\0' ? " " : "", selkie_inet_format(sender, address),
             error != NULL ? ": " : "", error != NULL ? error : "");
    node->host.log(node->host.ctx, error != NULL ? SELKIE_LOG_ERROR : SELKIE_LOG_INFO, line);
}

/* P31.14: the host stores the keys first, because a key that it did not store would be gone after a restart. */
static const char *store_and_apply(selkie_node *node, const struct action *action, struct plan *plan,
                                   const struct selkie_inet *sender) {
    const struct selkie_node_key_change stored = {.struct_size = sizeof stored,
                                                  .keys = plan->keys.bytes,
                                                  .key_count = plan->keys.count,
                                                  .removed = action->apply == keys_remove ? plan->key : NULL,
                                                  .sender = *sender};
    const char *error = node->host.store_keys == NULL ? "it cannot store keys, and would be locked out after a restart"
                                                      : node->host.store_keys(node->host.ctx, &stored);
    if (error == NULL) {
        int failed = action->apply(node, plan->key);
        error = failed != 0 ? selkie_node_strerror(failed) : NULL;
    }
    log_change(node, action, plan->key, sender, error);
    return error;
}

const char *key_change_apply(selkie_node *node, const struct key_request *request, const struct selkie_inet *sender) {
    const struct action *action = find_action(request->what);
    struct plan plan = {.keys = {.count = node->keys.count}};
    if (action == NULL) {
        return strcmp(request->what, "list") == 0 ? NULL : "its version of selkie does not know this request";
    }
    memcpy(plan.keys.bytes, node->keys.secret, node->keys.count * sizeof *node->keys.secret);
    const char *error = action->prepare(&plan, request->key);
    if (error == NULL && !plan.is_done) {
        error = store_and_apply(node, action, &plan, sender);
    }
    sodium_memzero(&plan, sizeof plan);
    return error;
}

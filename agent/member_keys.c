#include "agent/member_keys.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

bool member_read_keys(const struct agent_options *options, struct cluster_keys *keys, struct error *error) {
    *keys = (struct cluster_keys){.count = 0};
    if (options->key[0] == '\0') {
        return true;
    }
    if (key_file_may_be_key(options->key)) {
        return error_set(error, "--key takes a file, not the key itself, and there is no such file: create one with "
                                "`selkie keygen >cluster.key`");
    }
    if (access(options->key, F_OK) != 0) {
        return error_set(error, "--key takes a file: %s: %s", options->key, strerror(errno));
    }
    if (key_file_is_public(options->key)) {
        log_write(&options->log, SELKIE_LOG_WARNING,
                  "all users of this machine can read %s: restrict it with chmod 600", options->key);
    }
    if (!key_file_read(options->key, keys, error)) {
        error_prefix(error, "--key: ");
        return false;
    }
    return true;
}

static bool has_key(const struct cluster_keys *keys, const unsigned char *key) {
    for (size_t i = 0; i < keys->count; i++) {
        if (memcmp(keys->bytes + i * SELKIE_KEY_SIZE, key, SELKIE_KEY_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

/* The node must always have a primary key, so the old primary key is removed only after the new one is installed. */
static int change_first_key(selkie_node *node, const struct cluster_keys *before, const struct cluster_keys *after) {
    bool is_over = before->count > 0 && !has_key(after, before->bytes);
    int failed = selkie_node_add_key(node, after->bytes);
    failed = failed == 0 ? selkie_node_use_key(node, after->bytes) : failed;
    return failed == 0 && is_over ? selkie_node_remove_key(node, before->bytes) : failed;
}

/* Old keys are removed before new keys are added, because the node has a limit. Adding an installed key changes
 * nothing. */
static int change_keys(selkie_node *node, const struct cluster_keys *before, const struct cluster_keys *after) {
    int failed = 0;
    for (size_t i = 1; i < before->count && failed == 0; i++) {
        const unsigned char *key = before->bytes + i * SELKIE_KEY_SIZE;
        failed = has_key(after, key) ? 0 : selkie_node_remove_key(node, key);
    }
    failed = failed == 0 ? change_first_key(node, before, after) : failed;
    for (size_t i = 1; i < after->count && failed == 0; i++) {
        failed = selkie_node_add_key(node, after->bytes + i * SELKIE_KEY_SIZE);
    }
    return failed;
}

bool member_set_keys(struct agent *agent, const struct cluster_keys *keys, struct error *error) {
    int failed = change_keys(agent->member.node, &agent->keys, keys);
    if (failed == 0) {
        agent->keys = *keys;
    }
    return failed == 0 || error_set(error, "--key: %s", selkie_node_strerror(failed));
}

const char *member_store_keys(void *ctx, const struct selkie_node_key_change *change) {
    static struct error error; /* the node reads it after this */
    static bool is_reported;
    struct agent *agent = ((selkie_uv *)ctx)->data;
    const char *path = agent->options.key;
    bool is_in_place = false;
    if (!key_file_change(path, change, &is_in_place, &error)) {
        return error.text;
    }
    if (is_in_place && !is_reported) {
        log_write(&agent->options.log, SELKIE_LOG_WARNING,
                  "%s cannot be replaced atomically, so it is written in place: a power failure can damage it", path);
        is_reported = true;
    }
    memcpy(agent->keys.bytes, change->keys, change->key_count * SELKIE_KEY_SIZE);
    agent->keys.count = change->key_count;
    return NULL;
}

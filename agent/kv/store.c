#include "agent/kv/store.h"

#include "agent/base/kv_entry.h"
#include "agent/base/rights.h"
#include "agent/settings/options.h"

#include <inttypes.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOG_PERIOD_MS = 10000, LOG_LINES_PER_PERIOD = 20, COPIES_MAX = 100 };

#define LOG_PREFIX "store: "

bool kv_is_on(const struct kv_store *store) {
    return own_has_store(store->context->member->node);
}

bool kv_can_confirm(const struct kv_store *store, struct error *error) {
    return own_rights_require(store->context->member->node, "store-read", "", error);
}

/* Loading, catching up, presence and the agents' own records would drown the changes that people make. */
void kv_log_change(struct kv_store *store, const struct selkie_kv_entry *entry) {
    struct kv_log_limit *limit = &store->log_limit;
    const struct log *log = store->context->log;
    if (entry->author == NULL || entry->is_ephemeral || kv_key_is_reserved(entry->key) || !limit->is_synced) {
        return;
    }
    if (uv_now(store->context->loop) >= limit->period_ends_ms) {
        if (limit->count > LOG_LINES_PER_PERIOD) {
            log_write(log, SELKIE_LOG_INFO, LOG_PREFIX "%" PRIu64 " further changes were not logged",
                      limit->count - LOG_LINES_PER_PERIOD);
        }
        limit->period_ends_ms = uv_now(store->context->loop) + LOG_PERIOD_MS;
        limit->count = 0;
    }
    limit->count++;
    if (limit->count <= LOG_LINES_PER_PERIOD) {
        const char *action = entry->value != NULL ? "set" : "deleted";
        if (entry->endorser != NULL) {
            log_write(log, SELKIE_LOG_INFO, LOG_PREFIX "%s, endorsed by %s %s %s", entry->author, entry->endorser,
                      action, entry->key);
        } else {
            log_write(log, SELKIE_LOG_INFO, LOG_PREFIX "%s %s %s", entry->author, action, entry->key);
        }
    } else if (limit->count == LOG_LINES_PER_PERIOD + 1) {
        log_write(log, SELKIE_LOG_INFO, LOG_PREFIX "too many changes to log: `selkie kv list` names their authors");
    }
}

bool kv_is_log_line_of_change(const char *message) {
    return strncmp(message, LOG_PREFIX, strlen(LOG_PREFIX)) == 0;
}

bool kv_keeps_writes_only_in_memory(const struct kv_store *store) {
    const struct selkie_kv_status status = kv_status_of(store);
    return status.is_file_failing && status.links == 0;
}

struct selkie_kv_status kv_status_of(const struct kv_store *store) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(store->context->member->node, &status);
    return status;
}

/* The shared entry of a key comes first. */
bool kv_has_only_ephemeral(const selkie_node *node, const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_next(node, key, NULL, &entry) && entry.is_ephemeral && strcmp(entry.key, key) == 0;
}

/* A member whose name is not known goes by its address. */
json_t *kv_list_orphan_holders(const selkie_node *node) {
    json_t *names = json_array();
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(node, &cursor, &member)) {
        const bool is_live = member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT;
        if (is_live && !member.is_self && selkie_node_kv_has_orphans_at(node, &member.address)) {
            char address[SELKIE_INET_TEXT_SIZE];
            const bool has_name = member.name[0] != '\0';
            json_append(names, json_text(has_name ? member.name : selkie_inet_format(&member.address, address)));
        }
    }
    return names;
}

/* libselkie-uv keeps copies beside the target of a symbolic link, as PATH.aside, PATH.aside2 and so on. Returns the
 * highest number that it has found. */
static unsigned search_copies(const char *file, const char *suffix, unsigned last_number, json_t *paths) {
    if (file[0] == '\0' || last_number == 0) {
        return 0;
    }
    uv_fs_t resolved;
    const char *base = uv_fs_realpath(NULL, &resolved, file, NULL) == 0 ? resolved.ptr : file;
    unsigned highest = 0;
    for (unsigned number = 1; number <= last_number; number++) {
        char path[PATH_MAX + sizeof ".damaged4294967295"];
        if (number > 1) {
            snprintf(path, sizeof path, "%s%s%u", base, suffix, number);
        } else {
            snprintf(path, sizeof path, "%s%s", base, suffix);
        }
        if (access(path, F_OK) == 0) {
            json_append(paths, json_text(path));
            highest = number;
        }
    }
    uv_fs_req_cleanup(&resolved);
    return highest;
}

void kv_find_files_aside(struct kv_store *store) {
    const char *file = store->context->options->kv.file;
    json_t *paths = json_array();
    store->last_aside_number = search_copies(file, ".aside", COPIES_MAX, paths);
    store->last_damaged_number = search_copies(file, ".damaged", COPIES_MAX, paths);
    json_decref(paths);
}

json_t *kv_list_files_aside(const struct kv_store *store) {
    json_t *paths = json_array();
    (void)search_copies(store->context->options->kv.file, ".aside", store->last_aside_number, paths);
    return paths;
}

/* A copy is a hard link, so only its ctime says when it was made. */
time_t kv_latest_damage(const struct kv_store *store) {
    json_t *paths = json_array();
    (void)search_copies(store->context->options->kv.file, ".damaged", store->last_damaged_number, paths);
    time_t latest = 0;
    for (size_t i = 0; i < json_array_size(paths); i++) {
        struct stat copy;
        if (stat(json_string_value(json_array_get(paths, i)), &copy) == 0 && copy.st_ctime > latest) {
            latest = copy.st_ctime;
        }
    }
    json_decref(paths);
    return latest;
}

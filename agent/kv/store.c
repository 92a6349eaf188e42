#include "agent/kv/store.h"

#include "agent/agent_state.h"
#include "agent/kv/diagnosis.h"

#include <string.h>

bool kv_is_on(const struct agent *agent) {
    return agent->options.kv.is_on;
}

struct selkie_kv_status kv_status_of(const struct agent *agent) {
    struct selkie_kv_status status;
    selkie_node_kv_get_status(agent->member.node, &status);
    return status;
}

/* The shared entry of a key comes first. */
bool kv_has_only_ephemeral(const selkie_node *node, const char *key) {
    struct selkie_kv_entry entry;
    return selkie_node_kv_next(node, key, NULL, &entry) && entry.is_ephemeral && strcmp(entry.key, key) == 0;
}

static json_t *describe_kv_file(const struct agent *agent, const struct selkie_kv_status *status) {
    if (agent->options.kv.file[0] == '\0') {
        return json_null();
    }
    json_t *file = json_object();
    json_put(file, "size", json_count(status->file_size));
    json_put(file, "failing", json_boolean(status->is_file_failing));
    return file;
}

static json_t *describe_unsynced_reason(const struct agent *agent) {
    struct error reason;
    kv_explain_unsynced(agent, &reason);
    return json_text(reason.text);
}

/* A member whose name is not known goes by its address. */
json_t *kv_list_outdated_members(const selkie_node *node) {
    json_t *names = json_array();
    struct selkie_cursor cursor = {0};
    struct selkie_node_member member;
    while (selkie_node_next(node, &cursor, &member)) {
        const bool is_live = member.status == SELKIE_MEMBER_ALIVE || member.status == SELKIE_MEMBER_SUSPECT;
        if (is_live && selkie_node_kv_is_outdated_at(node, &member.address)) {
            char address[SELKIE_INET_TEXT_SIZE];
            const bool has_name = member.name[0] != '\0';
            json_append(names, json_text(has_name ? member.name : selkie_inet_format(&member.address, address)));
        }
    }
    return names;
}

json_t *kv_describe_status(const struct agent *agent) {
    if (!kv_is_on(agent)) {
        return json_null();
    }
    const struct selkie_kv_status status = kv_status_of(agent);
    json_t *object = json_object();
    json_put(object, "entries", json_count(status.entries));
    json_put(object, "size", json_count(status.size));
    json_put(object, "limit", json_count(status.limit));
    json_put(object, "synced", json_boolean(status.is_synced));
    json_put(object, "unsynced_reason", status.is_synced ? json_null() : describe_unsynced_reason(agent));
    json_put(object, "stalled", json_boolean(status.is_stalled));
    json_put(object, "file", describe_kv_file(agent, &status));
    json_put(object, "has_met_member", json_boolean(status.has_met_member));
    json_put(object, "incomplete", json_boolean(status.is_incomplete));
    json_put(object, "file_aside", json_boolean(status.is_file_aside));
    json_put(object, "file_aside_members", json_count(status.file_aside_members));
    json_put(object, "outdated_members", kv_list_outdated_members(agent->member.node));
    return object;
}

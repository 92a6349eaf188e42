#include "agent/kv/store.h"

#include "agent/agent_state.h"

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

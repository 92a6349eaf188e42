#include "callbacks.h"

#include <string.h>

static const struct selkie_node_message message = {.struct_size = sizeof message, .name = "work"};

static int leave(selkie_node *node, const struct selkie_inet *other) {
    (void)other;
    return selkie_node_leave(node, CALLBACK_TIMEOUT);
}

static int send_event(selkie_node *node, const struct selkie_inet *other) {
    (void)other;
    return selkie_node_send_event(node, "deploy", "", 0);
}

static int send_query(selkie_node *node, const struct selkie_inet *other) {
    const struct selkie_node_query query = {
        .struct_size = sizeof query, .name = "load", .timeout_us = CALLBACK_TIMEOUT};
    uint64_t id;
    (void)other;
    return selkie_node_send_query(node, &query, &id);
}

static int send_message(selkie_node *node, const struct selkie_inet *other) {
    return selkie_node_send(node, other, &message);
}

static int send_request(selkie_node *node, const struct selkie_inet *other) {
    return selkie_node_request(node, other, &message, CALLBACK_TIMEOUT, NULL);
}

static int join_election(selkie_node *node, const struct selkie_inet *other) {
    const struct selkie_node_election_options options = {.struct_size = sizeof options, .name = "db", .quorum = 1};
    (void)other;
    return selkie_node_join_election(node, &options);
}

/* A write that repeats a value is reported only if it has a TTL. */
static int write_entry(selkie_node *node, const struct selkie_inet *other) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = "flag", .value = "", .ttl_us = SELKIE_S(60)};
    (void)other;
    return selkie_node_kv_set(node, &entry);
}

static int wait_for_store(selkie_node *node, const struct selkie_inet *other) {
    uint64_t id;
    (void)other;
    return selkie_node_kv_wait(node, CALLBACK_TIMEOUT, &id);
}

const struct callback_row callback_rows[CALLBACK_COUNT] = {
    [CALLBACK_CHANGED] = {.name = "changed"},
    [CALLBACK_STATE_CHANGED] = {.name = "state_changed"},
    [CALLBACK_OWNERS_CHANGED] = {.name = "owners_changed"},
    [CALLBACK_RESOLVE] = {.name = "resolve"},
    [CALLBACK_WRITE_SNAPSHOT] = {.name = "write_snapshot"},
    [CALLBACK_LEFT] = {.name = "left", .provoke = leave},
    [CALLBACK_PING_REPLY] = {.name = "ping_reply", .provoke = selkie_node_ping},
    [CALLBACK_FULL_SIZE_REPLY] = {.name = "full_size_reply", .provoke = selkie_node_ping_full_size},
    [CALLBACK_EVENT] = {.name = "event", .provoke = send_event, .is_by_peer = true},
    [CALLBACK_QUERY] = {.name = "query", .provoke = send_query, .is_by_peer = true},
    [CALLBACK_REPLIED] = {.name = "replied", .provoke = send_query},
    [CALLBACK_MESSAGE] = {.name = "message", .provoke = send_message, .is_by_peer = true},
    [CALLBACK_LOST] = {.name = "lost", .provoke = send_message},
    [CALLBACK_REQUEST] = {.name = "request", .provoke = send_request, .is_by_peer = true},
    [CALLBACK_RESPONSE] = {.name = "response", .provoke = send_request},
    /* The subject never responds, so the request expires. */
    [CALLBACK_CANCELLED] = {.name = "cancelled", .provoke = send_request, .is_by_peer = true},
    [CALLBACK_ELECTION] = {.name = "election", .provoke = join_election},
    [CALLBACK_KV_CHANGED] = {.name = "kv_changed", .provoke = write_entry},
    [CALLBACK_KV_SYNCED] = {.name = "kv_synced"},
    [CALLBACK_KV_WRITE] = {.name = "kv_write", .provoke = write_entry},
    [CALLBACK_KV_WAITED] = {.name = "kv_waited", .provoke = wait_for_store},
};

int callbacks_write_mark(selkie_node *node, unsigned mark) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = "mark", .value = &mark, .value_size = sizeof mark};
    return selkie_node_kv_set(node, &entry);
}

unsigned callbacks_read_mark(const selkie_node *node) {
    struct selkie_kv_entry entry;
    unsigned mark = 0;
    if (selkie_node_kv_get(node, "mark", &entry)) {
        memcpy(&mark, entry.value, sizeof mark);
    }
    return mark;
}

bool callbacks_knows_run(const selkie_node *node, const struct selkie_inet *identity) {
    struct selkie_node_member member;
    if (!selkie_node_find(node, identity, &member) || member.status != SELKIE_MEMBER_ALIVE) {
        return false;
    }
    return selkie_inet_generation(&member.address) == selkie_inet_generation(identity);
}

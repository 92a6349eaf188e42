#include "agent/consul/kv_routes.h"

#include "agent/base/base64.h"
#include "agent/base/rights.h"
#include "agent/consul/confirmations.h"
#include "agent/consul/held_reads.h"
#include "agent/consul/reads.h"
#include "agent/http/respond.h"
#include "agent/http/slices.h"
#include "agent/kv/lines.h"
#include "agent/kv/store.h"
#include "agent/kv/waits.h"
#include "cli/memory.h"

#include <stdlib.h>

static bool is_visible(const struct selkie_kv_entry *entry) {
    return !entry->is_ephemeral && !kv_key_is_reserved(entry->key);
}

/* Responds if it returns false. */
static bool require_name(const struct consul_call *call, bool (*check)(const char *name, struct error *error)) {
    struct error error;
    const bool is_valid = check(call->name, &error);
    if (!is_valid) {
        consul_fail(call->request, strlen(call->name) > SELKIE_KV_KEY_MAX ? 413 : 400, error.text);
    }
    return is_valid;
}

/* ---- Reads ---- */

static void append_entry(struct consul_answer *answer, const struct selkie_kv_entry *entry) {
    char *value = base64_encode(entry->value, entry->value_size);
    json_write_string(&answer->body, "{\"Key\":", entry->key);
    if (entry->value_size > 0) {
        json_write_string(&answer->body, ",\"Value\":", value);
    } else {
        json_write_raw(&answer->body, ",\"Value\":null");
    }
    answer_pause_hash(answer); /* writing the same value again must not make applications reload */
    json_write_number(&answer->body, ",\"Flags\":0,\"LockIndex\":0,\"CreateIndex\":", entry->time / 1000);
    json_write_number(&answer->body, ",\"ModifyIndex\":", entry->time / 1000);
    answer_resume_hash(answer);
    json_write_raw(&answer->body, "}");
    free(value);
}

static bool step_entry(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct selkie_kv_entry entry;
    (void)cursor;
    if (!selkie_node_kv_get(call->consul->context->member->node, call->name, &entry) || !is_visible(&entry)) {
        answer->status = 404;
        return false;
    }
    json_write_raw(&answer->body, "[");
    append_entry(answer, &entry);
    json_write_raw(&answer->body, "]");
    if (consul_flag(call, "raw")) { /* a key has the same index in both forms */
        answer->type = "application/octet-stream";
        answer_replace_bytes(answer, entry.value, entry.value_size);
    }
    return false;
}

struct list_cursor {
    struct kv_walk walk;
    bool has_items;
};

static void begin_item(struct list_cursor *cursor, struct consul_answer *answer) {
    json_write_raw(&answer->body, cursor->has_items ? "," : "[");
    cursor->has_items = true;
}

/* A key is cut after the first separator that follows the prefix. The walk skips the keys that would become equal. */
static void append_key(const struct consul_call *call, struct list_cursor *cursor, const char *key,
                       struct consul_answer *answer) {
    const char *separator = consul_parameter(call, "separator");
    const char *found = separator != NULL && *separator != '\0' ? strstr(key + strlen(call->name), separator) : NULL;
    const size_t length = found != NULL ? (size_t)(found - key) + strlen(separator) : strlen(key);
    char name[KV_KEY_SIZE];
    snprintf(name, sizeof name, "%.*s", (int)length, key);
    begin_item(cursor, answer);
    json_write_string(&answer->body, "", name);
    if (found != NULL) {
        kv_walk_skip(&cursor->walk, length);
    }
}

static bool step_list(const struct consul_call *call, void *context, struct consul_answer *answer) {
    struct list_cursor *cursor = context;
    struct selkie_kv_entry entry;
    const bool lists_keys = consul_flag(call, "keys");
    if (cursor->walk.position == KV_WALK_AT_START) {
        snprintf(cursor->walk.prefix, sizeof cursor->walk.prefix, "%s", call->name);
    }
    if (kv_walk_next(&cursor->walk, call->consul->context->member->node, &entry)) {
        if (is_visible(&entry) && lists_keys) {
            append_key(call, cursor, entry.key, answer);
        } else if (is_visible(&entry)) {
            begin_item(cursor, answer);
            append_entry(answer, &entry);
        }
        return true;
    }
    if (cursor->has_items) {
        json_write_raw(&answer->body, "]");
    } else if (lists_keys && call->name[0] == '\0') {
        json_write_raw(&answer->body, "[]");
    } else {
        answer->status = 404;
    }
    return false;
}

void consul_get_kv(const struct consul_call *call) {
    static const struct consul_read entry = {.source = CONSUL_FROM_STORE, .step = step_entry};
    static const struct consul_read list = {
        .source = CONSUL_FROM_STORE, .cursor_size = sizeof(struct list_cursor), .step = step_list};
    const bool is_list = consul_flag(call, "keys") || consul_flag(call, "recurse");
    if (require_name(call, is_list ? kv_prefix_check : kv_key_check)) {
        consul_read(call, is_list ? &list : &entry);
    }
}

/* ---- Writes ---- */

/* These two return the node's result. */
static int set_entry(const struct consul *consul, const struct selkie_kv_entry *entry) {
    const int failed = selkie_node_kv_set(consul->context->member->node, entry);
    if (failed == 0) {
        kv_waits_note_write(consul->store, entry->key);
    }
    return failed;
}

static int delete_entry(const struct consul *consul, const char *key) {
    const int failed = selkie_node_kv_delete(consul->context->member->node, key, false);
    if (failed == 0) {
        kv_waits_note_write(consul->store, key);
    }
    return failed;
}

/* `failed` is the node's result. */
static void respond_to_write(struct consul *consul, struct http_request *request, int failed) {
    if (failed == 0) {
        consul_respond_when_confirmed(consul, request);
    } else if (failed == SELKIE_NODE_E_KV_FULL) {
        consul_fail(request, 507,
                    "the store is full, or this member's part of it: delete entries, or raise --kv-size on all agents");
    } else {
        consul_fail(request, status_of(failed), own_strerror(consul->context->member->node, failed));
    }
}

static void repeat_write(void *consul, struct http_request *request) {
    consul_handle(consul, request);
}

/* Responds, now or later, if it returns false. */
static bool require_writable_key(const struct consul_call *call) {
    struct error error;
    if (!require_name(call, kv_key_check_writable)) {
        return false;
    }
    if (!own_rights_require(call->consul->context->member->node, "store:", call->name, &error)) {
        consul_fail(call->request, 403, error.text);
        return false;
    }
    const struct kv_write_route route = {.repeat = repeat_write, .context = call->consul, .refuse = consul_fail};
    if (!kv_admit_write(call->consul->store, call->request, &route)) {
        return false;
    }
    /* Reads here also fail on an agent that has restarted alone with its file. That blocks only their own keys. */
    const bool lacks_store =
        consul_store_unavailable(call->consul) != NULL && consul_store_awaits_cluster(call->consul);
    if (lacks_store && consul_has_failed_kv_read(call->consul, call->name)) {
        consul_fail(call->request, 503,
                    "a read of this key has failed, and this agent does not have its cluster's store yet: read the key "
                    "again later, or use `selkie kv` to change it anyway");
        return false;
    }
    return true;
}

void consul_put_kv(const struct consul_call *call) {
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = call->name,
                                          .value = call->request->body,
                                          .value_size = call->request->body_size};
    struct error error;
    if (!kv_value_check_size(entry.value_size, &error)) {
        consul_refuse(call, 413, "large value", error.text);
    } else if (require_writable_key(call)) {
        respond_to_write(call->consul, call->request, set_entry(call->consul, &entry));
    }
}

/* A recursive delete walks the keys twice, so that a missing right changes nothing. */
struct prefix_deletion {
    struct consul *consul;
    struct http_request *request;
    struct kv_deletion in_store;
    struct kv_walk walk;
    bool has_checked_rights;
    bool lacks_right;
    int failed;
};

static bool step_deletion(void *context, struct http_body *unused) {
    struct prefix_deletion *deletion = context;
    selkie_node *node = deletion->consul->context->member->node;
    struct selkie_kv_entry entry;
    (void)unused;
    if (!kv_walk_next(&deletion->walk, node, &entry)) {
        const bool was_last_walk = deletion->has_checked_rights;
        deletion->has_checked_rights = true;
        deletion->walk.position = KV_WALK_AT_START;
        return !was_last_walk;
    }
    if (!is_visible(&entry) || json_object_get(deletion->in_store.later_keys, entry.key) != NULL) {
        return true;
    }
    if (deletion->has_checked_rights) {
        deletion->failed = delete_entry(deletion->consul, deletion->walk.key);
    } else {
        deletion->lacks_right = !own_rights_allow(deletion->consul->context->member->node, "store:", entry.key);
    }
    return deletion->failed == 0 && !deletion->lacks_right;
}

static void free_deletion(void *context) {
    struct prefix_deletion *deletion = context;
    list_remove(&deletion->consul->store->deletions, &deletion->in_store.link);
    json_decref(deletion->in_store.later_keys);
    free(deletion);
}

/* The message does not name the key, which the client may not be allowed to read. */
static void finish_deletion(void *context) {
    struct prefix_deletion *deletion = context;
    if (deletion->lacks_right) {
        consul_fail(deletion->request, 403,
                    "nothing was deleted: the agent's credential may not write all keys with this prefix");
    } else {
        respond_to_write(deletion->consul, deletion->request, deletion->failed);
    }
    free_deletion(deletion);
}

static void delete_prefix(const struct consul_call *call) {
    const char *unavailable = consul_store_unavailable(call->consul);
    if (unavailable != NULL) {
        consul_fail(call->request, 503, unavailable);
        return;
    }
    struct prefix_deletion *deletion = memory_zeroed(1, sizeof *deletion);
    *deletion = (struct prefix_deletion){.consul = call->consul, .request = call->request};
    snprintf(deletion->walk.prefix, sizeof deletion->walk.prefix, "%s", call->name);
    deletion->in_store.later_keys = json_object();
    list_append(&call->consul->store->deletions, &deletion->in_store.link);
    const struct http_producer producer = {.step = step_deletion,
                                           .release = free_deletion,
                                           .context = deletion,
                                           .respond = finish_deletion,
                                           .outlives_client = true};
    http_respond_in_slices(call->request, "application/json", producer);
}

void consul_delete_kv(const struct consul_call *call) {
    if (consul_flag(call, "recurse")) {
        if (require_name(call, kv_prefix_check)) {
            delete_prefix(call);
        }
    } else if (require_writable_key(call)) {
        respond_to_write(call->consul, call->request, delete_entry(call->consul, call->name));
    }
}

/* The routes that change the store: set, delete and import. */
#include "agent/api/requests.h"
#include "agent/kv/entry.h"
#include "agent/kv/waits.h"

#include <inttypes.h>
#include <string.h>

struct refusal {
    unsigned status;
    struct error error;
};

/* Changes the store as the body says, and adds to the response. Returns false if it refuses. */
typedef bool kv_operation(selkie_node *node, const json_t *body, json_t *result, struct refusal *refusal);

static void serve_write(struct agent *agent, struct http_request *request, const char *const *fields,
                        kv_operation *operation) {
    struct refusal refusal = {.status = 400};
    bool waits;
    json_t *body = kv_require_store(agent, request) ? read_object(request, fields) : NULL;
    if (body == NULL) {
        return;
    }
    json_t *result = json_object();
    if (!kv_switch_read(&waits, body, "wait", &refusal.error)) {
        respond_error(request, refusal.status, refusal.error.text);
    } else if (!waits || kv_require_wait_slot(agent, request)) {
        if (!operation(agent->member.node, body, result, &refusal)) {
            respond_error(request, refusal.status, refusal.error.text);
        } else if (waits) {
            kv_respond_when_confirmed(agent, request, json_incref(result));
        } else {
            respond(request, 200, json_incref(result));
        }
    }
    json_decref(result);
    json_decref(body);
}

/* ---- set and delete ---- */

/* The callers decide about reserved keys. */
static bool store_entry(selkie_node *node, const struct kv_write *write, struct refusal *refusal) {
    char text[SELKIE_KV_COMPLAINT_SIZE];
    const struct selkie_kv_entry entry = {.struct_size = sizeof entry,
                                          .key = write->key,
                                          .value = write->value.bytes,
                                          .value_size = write->value.size,
                                          .ttl_us = write->ttl_us,
                                          .is_ephemeral = write->is_ephemeral,
                                          .may_be_reserved = true};
    int failed = selkie_node_kv_set(node, &entry);
    if (failed == 0) {
        return true;
    }
    bool is_full = failed == SELKIE_NODE_E_KV_FULL;
    refusal->status = is_full ? 507 : status_of(failed);
    const char *message = refusal->status != 503 ? selkie_node_kv_complaint(node, &entry, text) : NULL;
    return error_set(&refusal->error, "%s%s", message != NULL ? message : selkie_node_strerror(failed),
                     is_full ? ": delete entries, or raise --kv-size on all agents" : "");
}

static bool set_entry(selkie_node *node, const json_t *body, json_t *result, struct refusal *refusal) {
    struct kv_write write;
    (void)result;
    return kv_write_read(&write, body, &refusal->error) && kv_key_check_writable(write.key, &refusal->error) &&
           store_entry(node, &write, refusal);
}

void post_kv_set(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"key", "value", "value_base64", "ttl_s", "ephemeral", "wait", NULL};
    serve_write(agent, request, fields, set_entry);
}

static bool delete_entry(selkie_node *node, const json_t *body, json_t *result, struct refusal *refusal) {
    const char *key = kv_key_read(body, &refusal->error);
    bool is_ephemeral;
    (void)result;
    if (key == NULL || !kv_key_check_writable(key, &refusal->error) ||
        !kv_switch_read(&is_ephemeral, body, "ephemeral", &refusal->error)) {
        return false;
    }
    int failed = selkie_node_kv_delete(node, key, is_ephemeral);
    refusal->status = status_of(failed);
    return failed == 0 || error_set(&refusal->error, "%s", selkie_node_strerror(failed));
}

void post_kv_delete(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"key", "ephemeral", "wait", NULL};
    serve_write(agent, request, fields, delete_entry);
}

/* ---- import ---- */

/* Ephemeral entries belong to their members. The store's own records are newer than those of a backup. */
static bool is_skipped(const selkie_node *node, const struct kv_write *write) {
    struct selkie_kv_entry present;
    return write->is_ephemeral || (kv_key_is_reserved(write->key) && selkie_node_kv_get(node, write->key, &present));
}

static uint64_t growth_of(const selkie_node *node, const struct kv_write *write) {
    struct selkie_kv_entry present;
    if (!selkie_node_kv_get(node, write->key, &present)) {
        return SELKIE_KV_ENTRY_COST + strlen(write->key) + write->value.size;
    }
    return write->value.size > present.value_size ? write->value.size - present.value_size : 0;
}

struct import_totals {
    uint64_t imported, skipped, growth;
};

static bool import_entries(selkie_node *node, const json_t *entries, bool is_dry_run, struct import_totals *totals,
                           struct refusal *refusal) {
    *totals = (struct import_totals){.imported = 0};
    for (size_t i = 0; i < json_array_size(entries); i++) {
        struct kv_write write;
        if (!kv_write_read_exported(&write, json_array_get(entries, i), &refusal->error)) {
            error_prefix(&refusal->error, "entry %zu: ", i + 1);
            return false;
        }
        if (is_skipped(node, &write)) {
            totals->skipped++;
            continue;
        }
        totals->imported++;
        totals->growth += growth_of(node, &write);
        if (!is_dry_run && !store_entry(node, &write, refusal)) {
            return false;
        }
    }
    return true;
}

static bool import_batch(selkie_node *node, const json_t *body, json_t *result, struct refusal *refusal) {
    const json_t *entries = json_object_get(body, "entries");
    struct selkie_kv_status status;
    struct import_totals totals;
    bool is_dry_run;
    if (!json_is_array(entries) || json_array_size(entries) > KV_IMPORT_ENTRIES_MAX) {
        return error_set(&refusal->error, "\"entries\" is expected: a list of up to %d entries", KV_IMPORT_ENTRIES_MAX);
    }
    if (!kv_switch_read(&is_dry_run, body, "dry_run", &refusal->error) ||
        !import_entries(node, entries, true, &totals, refusal)) {
        return false;
    }
    selkie_node_kv_get_status(node, &status);
    uint64_t available = status.limit > status.size ? status.limit - status.size : 0;
    if (!is_dry_run && totals.growth > available) {
        refusal->status = 507;
        return error_set(&refusal->error,
                         "the store is full: the entries need %" PRIu64 " bytes, and %" PRIu64
                         " are left below the limit of %" PRIu64,
                         totals.growth, available, status.limit);
    }
    if (!is_dry_run && !import_entries(node, entries, false, &totals, refusal)) {
        return false;
    }
    json_put(result, "imported", json_count(totals.imported));
    json_put(result, "skipped", json_count(totals.skipped));
    json_put(result, "growth", json_count(totals.growth));
    json_put(result, "available", json_count(available));
    return true;
}

void post_kv_import(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"entries", "dry_run", "wait", NULL};
    serve_write(agent, request, fields, import_batch);
}

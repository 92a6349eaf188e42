/* POST /v1/kv/endorse. Each request handles one page of the records, so that it does not hold up the agent's loop. */
#include "agent/api/requests.h"
#include "agent/base/kv_entry.h"
#include "agent/base/rights.h"
#include "agent/kv/waits.h"

#include <string.h>

enum { VISITED_MAX = 4096, LISTED_MAX = 128 };

static const char *const endorse_fields[] = {"after", "dry_run", "signer", "before", NULL};

struct endorsing {
    char after[KV_KEY_SIZE]; /* the key of the latest record */
    const char *signer;      /* NULL: any */
    uint64_t before;
    bool is_dry_run;
};

static bool read_endorsing(struct endorsing *endorsing, const json_t *body, struct error *error) {
    const json_t *after = json_object_get(body, "after");
    const json_t *signer = json_object_get(body, "signer");
    const json_t *before = json_object_get(body, "before");
    if (after != NULL && kv_key_of(after, error) == NULL) {
        return error_set(error, "\"after\" must be a key, such as \"next\" of the previous response");
    }
    if (signer != NULL && !json_is_string(signer)) {
        return error_set(error, "\"signer\" must be a certified name");
    }
    if (before != NULL && (signer == NULL || json_integer_value(before) <= 0)) {
        return error_set(error, "\"before\" must be a positive integer, and needs \"signer\"");
    }
    *endorsing = (struct endorsing){.signer = json_string_value(signer),
                                    .before = before != NULL ? (uint64_t)json_integer_value(before) : UINT64_MAX};
    snprintf(endorsing->after, sizeof endorsing->after, "%s", json_text_of(body, "after"));
    return kv_switch_read(&endorsing->is_dry_run, body, "dry_run", error);
}

/* A dry run for a signer shows what revoking it would turn into orphans. */
static bool is_selected_record(const struct endorsing *endorsing, const struct selkie_kv_record *record) {
    if (endorsing->signer == NULL) {
        return record->needs_endorsement;
    }
    const bool is_of_signer =
        record->signer != NULL && strcmp(record->signer, endorsing->signer) == 0 && record->serial < endorsing->before;
    return is_of_signer && (record->needs_endorsement || endorsing->is_dry_run);
}

static json_t *describe_record(const struct selkie_kv_record *record) {
    json_t *object = json_object();
    json_put(object, "key", json_text(record->key));
    json_put(object, "author", record->author != NULL ? json_text(record->author) : json_null());
    json_put(object, "signer", record->signer != NULL ? json_text(record->signer) : json_null());
    json_put(object, "serial", record->signer != NULL ? json_count(record->serial) : json_null());
    json_put(object, "deleted", json_boolean(record->is_delete));
    json_put(object, "orphan", json_boolean(record->is_orphan));
    json_put(object, "allowed", json_boolean(record->may_endorse));
    return object;
}

static void endorse_page(struct agent *agent, struct http_request *request, struct endorsing *endorsing) {
    json_t *records = json_array();
    struct selkie_kv_record record;
    size_t endorsed = 0;
    bool has_more = true;
    int failed = 0;
    for (unsigned visited = 0; failed == 0 && visited < VISITED_MAX && json_array_size(records) < LISTED_MAX;
         visited++) {
        has_more = selkie_node_kv_next_record(agent->member.node, endorsing->after, &record);
        if (!has_more) {
            break;
        }
        snprintf(endorsing->after, sizeof endorsing->after, "%s", record.key);
        if (!is_selected_record(endorsing, &record)) {
            continue;
        }
        json_append(records, describe_record(&record));
        if (!endorsing->is_dry_run && record.may_endorse) {
            failed = selkie_node_kv_endorse(agent->member.node, endorsing->after);
            endorsed += failed == 0;
        }
    }
    if (endorsed > 0) {
        log_write(&agent->options.log, SELKIE_LOG_INFO, "endorsed %zu of the key-value store's records", endorsed);
    }
    if (failed != 0) {
        json_decref(records);
        respond_error(request, status_of(failed), own_strerror(agent->member.node, failed));
        return;
    }
    json_t *result = json_object();
    json_put(result, "records", records);
    json_put(result, "next", has_more ? json_text(endorsing->after) : json_null());
    respond(request, 200, result);
}

static void repeat_endorse(void *agent, struct http_request *request) {
    post_kv_endorse(agent, request);
}

/* A store that is not synced may lack records, or have outdated ones, which new members would then get. */
void post_kv_endorse(struct agent *agent, struct http_request *request) {
    struct endorsing endorsing = {0};
    struct error error;
    json_t *body = kv_read_body(&agent->kv, request, endorse_fields);
    if (body == NULL) {
        return;
    }
    if (!read_endorsing(&endorsing, body, &error)) {
        respond_error(request, 400, error.text);
    } else if (!endorsing.is_dry_run && endorsing.signer == NULL &&
               !credential_has_certificate(&agent->credential.info)) {
        respond_error(request, 409, "this agent has no certificate to sign with: install a credential first");
    } else if (endorsing.is_dry_run || kv_require_sync(&agent->kv, request, body, repeat_endorse, agent)) {
        endorse_page(agent, request, &endorsing);
    }
    json_decref(body);
}

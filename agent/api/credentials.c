/* Routes about credentials: the certificates of the members, and revocations. None of them handles a secret. */
#include "agent/api/requests.h"
#include "agent/events/describe.h"
#include "cli/memory.h"
#include "selkie/private/members.h"

#include <stdlib.h>

struct listing {
    const selkie_node *node;
    const struct catalog *catalog;
    struct selkie_cursor cursor;
};

static void respond_with_listing(const struct agent *agent, struct http_request *request, json_t *object,
                                 const char *field, bool (*next)(void *context, json_t *items)) {
    struct listing *listing = memory_zeroed(1, sizeof *listing);
    listing->node = agent->member.node;
    listing->catalog = agent->catalog;
    respond_list(request, object, field, (struct list_source){next, free, listing});
}

/* ---- GET /v1/credentials ---- */

static json_t *describe_certificate(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_credential_info info;
    if (!selkie_node_find_credential(node, address, &info) || info.name[0] == '\0') {
        return json_null();
    }
    json_t *object = json_object();
    json_put(object, "name", json_text(info.name));
    json_put(object, "serial", json_count(info.serial));
    json_put(object, "rights", json_text(info.rights));
    json_put(object, "authority", json_text(info.authority));
    json_put(object, "revoked", json_boolean(info.is_revoked));
    json_put(object, "trusts_key", json_boolean(info.trusts_key));
    return object;
}

/* A member whose instances do not all fit into its member data makes room by moving out more of them. */
static bool has_overflowing_instances(const struct catalog_member *member) {
    for (size_t i = 0; member != NULL && i < member->instances.count; i++) {
        const struct catalog_instance *instance = member->instances.items[i];
        const struct selkie_inet *endpoint = &instance->endpoint;
        const bool has_host_name = instance->record.host[0] != '\0' && selkie_inet_is_unspecified(endpoint);
        if (!instance->is_in_member_data && !has_host_name && instance->record.port != 0 &&
            service_name_is_valid(instance->record.service)) {
            return true;
        }
    }
    return false;
}

static json_t *describe_free_bytes(const struct listing *listing, const struct selkie_inet *address) {
    if (has_overflowing_instances(catalog_find_member(listing->catalog, address))) {
        return json_null();
    }
    const size_t limit = selkie_data_limit(selkie_node_engine(listing->node));
    const struct selkie_row row = selkie_node_row(listing->node, address);
    return row.has_data ? json_count(row.data_size < limit ? limit - row.data_size : 0) : json_null();
}

static bool list_next_member(void *context, json_t *members) {
    struct listing *listing = context;
    struct selkie_node_member member;
    if (!selkie_node_next(listing->node, &listing->cursor, &member)) {
        return false;
    }
    json_t *object = json_object();
    json_put(object, "name", json_text(member.name));
    json_put(object, "address", describe_address(&member.address));
    json_put(object, "status", json_string(selkie_member_status_name(member.status)));
    json_put(object, "self", json_boolean(member.is_self));
    json_put(object, "certificate", describe_certificate(listing->node, &member.address));
    json_put(object, "free_bytes", describe_free_bytes(listing, &member.address));
    json_append(members, object);
    return true;
}

static json_t *list_trusted(const selkie_node *node) {
    struct selkie_credential_info own;
    json_t *trusted = json_array();
    const bool has_credential = selkie_node_find_credential(node, NULL, &own);
    for (uint32_t i = 0; has_credential && i < own.trusted_count; i++) {
        json_append(trusted, json_string(own.trusted[i]));
    }
    return trusted;
}

void get_credentials(struct agent *agent, struct http_request *request) {
    const struct selkie_kv_status store = kv_status_of(&agent->kv);
    json_t *object = json_object();
    json_put(object, "unendorsed_records", kv_is_on(&agent->kv) ? json_count(store.unendorsed_records) : json_null());
    json_put(object, "clock", json_count(credential_clock_us()));
    json_put(object, "trusted", list_trusted(agent->member.node));
    respond_with_listing(agent, request, object, "members", list_next_member);
}

/* ---- Revocations ---- */

static bool list_next_revocation(void *context, json_t *revocations) {
    struct listing *listing = context;
    struct selkie_revocation revocation;
    if (!selkie_node_next_revocation(listing->node, &listing->cursor, &revocation)) {
        return false;
    }
    json_t *object = json_object();
    json_put(object, "name", json_text(revocation.name));
    json_put(object, "before", json_count(revocation.before));
    json_put(object, "authority", json_text(revocation.authority));
    json_append(revocations, object);
    return true;
}

void get_revocations(struct agent *agent, struct http_request *request) {
    respond_with_listing(agent, request, json_object(), "revocations", list_next_revocation);
}

static bool apply_revocations(struct change_request *change) {
    const char *text = json_text_of(change->body, "text");
    if (text[0] == '\0') {
        return error_set(&change->error, "\"text\" is expected: lines from `selkie revoke --print`");
    }
    const int failed = selkie_node_revoke(change->agent->member.node, text);
    change->status = status_of(failed);
    if (failed == SELKIE_NODE_E_BAD_CREDENTIAL) {
        return error_set(&change->error, "a revocation is damaged, or the agent does not trust its authority");
    }
    if (failed == SELKIE_NODE_E_TOO_MANY) {
        return error_set(&change->error, "the authority has reached its limit of revocations: replace the authority");
    }
    return failed == 0 || error_set(&change->error, "%s", selkie_node_strerror(failed));
}

void post_revoke(struct agent *agent, struct http_request *request) {
    static const char *const fields[] = {"text", NULL};
    struct change_request change = {.agent = agent, .body = read_object(request, fields), .status = 400};
    if (change.body == NULL) {
        return;
    }
    if (apply_revocations(&change)) {
        /* A revocation is in force even if it is not stored, so that is only a warning. */
        revocations_wait_until_stored(agent, respond_on_stored, request);
    } else {
        respond_error(request, change.status, change.error.text);
    }
    json_decref(change.body);
}

#include "agent/discovery/lost_records.h"

#include "agent/base/address_text.h"
#include "agent/base/disposable.h"
#include "agent/base/log.h"
#include "agent/events/describe.h"
#include "selkie/private/kv.h"
#include "selkie/private/members.h"

#include <stdio.h>
#include <string.h>

/* lost->records has an object per service, which maps the key of each record to an array of these three. */
enum { RECORD_TIME, RECORD_TEXT, RECORD_GENERATION };

/* ---- Keys and records ---- */

const char *loss_format_key(char key[LOSS_KEY_SIZE], const struct selkie_inet *member, const struct instance_id *id) {
    char address[SELKIE_INET_TEXT_SIZE], instance[INSTANCE_ID_SIZE];
    struct instance_id lower = *id;
    service_name_lower(id->service, lower.service);
    const size_t length = (size_t)snprintf(key, LOSS_KEY_SIZE, LOSS_KEY_PREFIX "%s/%s/", lower.service,
                                           selkie_inet_format(member, address));
    snprintf(key + length, LOSS_KEY_SIZE - length, "%.*s", (int)(LOSS_KEY_SIZE - length - 1),
             instance_id_format_endpoint(&lower, instance));
    return key;
}

const char *loss_parse_key(const char *key, char service[SERVICE_NAME_SIZE]) {
    if (strncmp(key, LOSS_KEY_PREFIX, strlen(LOSS_KEY_PREFIX)) != 0) {
        return NULL;
    }
    const char *name = key + strlen(LOSS_KEY_PREFIX);
    const size_t length = strcspn(name, "/");
    snprintf(service, SERVICE_NAME_SIZE, "%.*s", (int)length, name);
    if (length >= SERVICE_NAME_SIZE || !record_is_service_name(service)) {
        return NULL;
    }
    return name + length;
}

bool loss_is_key_of_member(const char *key, const char *address) {
    char service[SERVICE_NAME_SIZE];
    const char *rest = loss_parse_key(key, service);
    const size_t length = strlen(address);
    if (rest == NULL || *rest != '/') {
        return false;
    }
    return strncmp(rest + 1, address, length) == 0 && rest[1 + length] == '/';
}

static bool parse_member_of_key(const char *key, struct selkie_inet *address) {
    char service[SERVICE_NAME_SIZE], text[SELKIE_INET_TEXT_SIZE];
    const char *rest = loss_parse_key(key, service) + 1;
    snprintf(text, sizeof text, "%.*s", (int)strcspn(rest, "/"), rest);
    return selkie_inet_parse(address, text);
}

const char *loss_format_lasting_key(char lasting[LOSS_KEY_SIZE], const selkie_node *node, const char *key) {
    char service[SERVICE_NAME_SIZE], text[SELKIE_INET_TEXT_SIZE];
    struct selkie_inet address;
    if (!parse_member_of_key(key, &address)) {
        return key;
    }
    if (!selkie_kind_is_program(selkie_node_kind_of(node, &address))) {
        return key;
    }
    const char *rest = loss_parse_key(key, service) + 1;
    selkie_inet_set_port(&address, 0);
    snprintf(lasting, LOSS_KEY_SIZE, LOSS_KEY_PREFIX "%s/%s%s", service, selkie_inet_format(&address, text),
             rest + strcspn(rest, "/"));
    return lasting;
}

char *loss_format_record(const selkie_node *node, const struct selkie_node_member *member, const struct instance_id *id,
                         const char *shown_id, const char *cause, bool is_client) {
    char text[INSTANCE_ID_SIZE], time[LOG_TIME_SIZE], ip[SELKIE_INET_TEXT_SIZE];
    address_text_format_ip(selkie_inet_is_unspecified(&id->address) ? &member->address : &id->address, ip);
    json_t *object = json_object();
    json_put(object, "name", json_text(id->service));
    json_put(object, "id", json_text(instance_id_format_endpoint(id, text)));
    if (shown_id != NULL) {
        json_put(object, "instance_id", json_text(shown_id));
    }
    json_put(object, "address",
             describe_host_and_port(id->host[0] != '\0' ? id->host : ip, selkie_inet_port(&id->address)));
    json_put(object, "state", json_string("lost"));
    json_put(object, "member", json_text(member->name));
    json_put(object, "member_address", describe_address(&member->address));
    json_put(object, "cause", json_string(cause));
    json_put(object, "since", json_string(log_time(time)));
    if (is_client) {
        json_put(object, "client", json_true());
    }
    const uint64_t forget_after_s = disposable_seconds(node, &member->address);
    if (forget_after_s != 0) {
        json_put(object, FORGET_AFTER_FIELD, json_count(forget_after_s));
    }
    return json_line(object);
}

static bool is_text_or_absent(const json_t *record, const char *field) {
    const json_t *value = json_object_get(record, field);
    return value == NULL || json_is_string(value) || json_is_null(value);
}

bool loss_is_valid(const json_t *record) {
    static const char *const fields[] = {"name", "id", "state", "member", "member_address", "cause", "since", NULL};
    for (const char *const *field = fields; *field != NULL; field++) {
        if (!json_is_string(json_object_get(record, *field))) {
            return false;
        }
    }
    return is_text_or_absent(record, "address") && is_text_or_absent(record, "instance_id");
}

bool loss_is_of_client(const struct lost_instances *lost, const struct instance_id *id) {
    return lost->is_of_client != NULL && lost->is_of_client(lost->context, id);
}

bool loss_is_protected(const char *text, bool by_client) {
    if (!by_client || text == NULL || loss_is_claim(text)) {
        return false;
    }
    json_t *record = json_loads(text, 0, NULL);
    const bool is_operators = record != NULL && !json_flag_of(record, "client") &&
                              strcmp(json_text_of(record, "cause"), "member-failed") != 0;
    json_decref(record);
    return is_operators;
}

struct instance_id loss_identity_of(const struct catalog_instance *instance) {
    struct instance_id id = record_identity(&instance->record);
    return instance->has_record ? id : instance_id_endpoint(&id);
}

/* ---- Records in memory ---- */

uint64_t loss_age_of(const struct lost_instances *lost, const json_t *record) {
    return selkie_node_now(lost->node) - (uint64_t)json_integer_value(json_array_get(record, RECORD_TIME));
}

const char *loss_text_of(const json_t *record) {
    return json_string_value(json_array_get(record, RECORD_TEXT));
}

uint64_t loss_generation_of(const json_t *record) {
    return (uint64_t)json_integer_value(json_array_get(record, RECORD_GENERATION));
}

void loss_notify_change(const struct lost_instances *lost) {
    if (lost->changed != NULL) {
        lost->changed(lost->changed_context);
    }
}

void loss_remember(struct lost_instances *lost, const char *key, struct loss_record record) {
    char service[SERVICE_NAME_SIZE];
    (void)loss_parse_key(key, service);
    if (lost->records == NULL) {
        lost->records = json_object();
    }
    if (json_object_get(lost->records, service) == NULL) {
        json_put(lost->records, service, json_object());
    }
    json_t *fields = json_array();
    /* A restored loss can be older than the node's clock. */
    json_append(fields, json_integer((json_int_t)selkie_node_now(lost->node) - (json_int_t)record.age_us));
    json_append(fields, json_string(record.text));
    json_append(fields, json_count(record.generation));
    json_put(json_object_get(lost->records, service), key, fields);
    loss_notify_change(lost);
}

bool loss_drop(struct lost_instances *lost, const char *key) {
    char service[SERVICE_NAME_SIZE];
    (void)loss_parse_key(key, service);
    if (json_object_del(json_object_get(lost->records, service), key) != 0) {
        return false;
    }
    loss_notify_change(lost);
    return true;
}

void loss_drop_older(struct lost_instances *lost, const char *service, uint64_t age_us) {
    json_t *records = json_object_get(lost->records, service), *record;
    const char *key;
    void *next;
    json_object_foreach_safe(records, next, key, record) {
        if (loss_age_of(lost, record) >= age_us) {
            (void)loss_drop(lost, key);
        }
    }
    if (json_object_size(records) == 0) {
        (void)json_object_del(lost->records, service);
    }
}

/* After a restart of this agent, the catalog may never list the member, and the return of a process that had failed
 * looks like any other join. So this reads the member's row. */
static bool has_member_left_or_returned(const struct catalog *catalog, const char *key, uint64_t failed_generation) {
    struct selkie_inet address;
    if (!parse_member_of_key(key, &address)) {
        return false;
    }
    const struct selkie_row row = catalog_find_row(catalog, &address);
    /* Gossip alone can name a member that is gone, but does not bring its name. */
    const bool is_back = row.is_listed && row.standing == SELKIE_STANDING_ALIVE && row.has_name;
    return selkie_row_is_listed_as_left(&row) ||
           (is_back && selkie_inet_generation(&row.identity) == failed_generation);
}

bool loss_is_left_behind(const selkie_node *node, const char *text, uint64_t age_us) {
    if (strstr(text, FORGET_AFTER_FIELD) == NULL) {
        return false; /* saves the parsing */
    }
    struct selkie_inet address;
    json_t *object = json_loads(text, 0, NULL);
    const struct disposable_record record = {.address = &address,
                                             .name = json_text_of(object, "member"),
                                             .forget_after_s = json_count_of(object, FORGET_AFTER_FIELD),
                                             .age_s = age_us / SELKIE_S(1)};
    const bool has_address = selkie_inet_parse(&address, json_text_of(object, "member_address"));
    const bool is_forgotten = has_address && disposable_is_left_behind(node, &record);
    json_decref(object);
    return is_forgotten;
}

bool loss_has_ended(const struct lost_instances *lost, const char *key, const json_t *record) {
    const uint64_t age_us = loss_age_of(lost, record);
    return age_us >= LOSS_KEPT_US || has_member_left_or_returned(lost->catalog, key, loss_generation_of(record)) ||
           loss_is_left_behind(lost->node, loss_text_of(record), age_us);
}

void loss_prune_records(const struct lost_instances *lost) {
    char lasting[LOSS_KEY_SIZE];
    const char *service, *key;
    json_t *records, *record;
    void *next_service, *next_record;
    json_object_foreach_safe(lost->records, next_service, service, records) {
        json_object_foreach_safe(records, next_record, key, record) {
            if (loss_has_ended(lost, key, record)) {
                /* The instance may follow its member's return only now, and must not count as new then. */
                (void)json_object_set_new(json_object_get(lost->known, service),
                                          loss_format_lasting_key(lasting, lost->node, key), json_true());
                (void)json_object_del(records, key);
            }
        }
        if (json_object_size(records) == 0) {
            (void)json_object_del(lost->records, service);
        }
    }
}

void lost_free(struct lost_instances *lost) {
    json_decref(lost->records);
    json_decref(lost->present);
    json_decref(lost->known);
    json_decref(lost->claims);
    json_decref(lost->departed);
    lost->records = lost->present = lost->known = lost->departed = lost->claims = NULL;
}

/* ---- Records in the store ---- */

uint64_t loss_age_of_entry(const struct selkie_kv_entry *entry) {
    return entry->ttl_us < LOSS_KEPT_US ? LOSS_KEPT_US - entry->ttl_us : 0;
}

bool loss_is_claim(const char *value) {
    static const char start[] = "{\"" LOSS_CLAIM_FIELD "\":";
    return value != NULL && strncmp(value, start, strlen(start)) == 0;
}

bool loss_write_entry(struct lost_instances *lost, const char *key, const char *text, uint64_t ttl_us) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = text, .value_size = strlen(text), .ttl_us = ttl_us};
    return selkie_node_kv_set_reserved(lost->node, &entry) == 0;
}

bool loss_delete_entry(struct lost_instances *lost, const char *key) {
    struct selkie_kv_entry entry;
    if (!selkie_node_kv_get(lost->node, key, &entry) || loss_is_claim(entry.value)) {
        return false;
    }
    return selkie_node_kv_delete_reserved(lost->node, key, false) == 0;
}

size_t loss_delete_entries(struct lost_instances *lost, const char *prefix, const char *address, bool by_client) {
    char key[SELKIE_KV_KEY_MAX + 1];
    struct selkie_kv_entry entry;
    size_t count = 0;
    for (const struct selkie_kv_entry *at = NULL; selkie_node_kv_next(lost->node, prefix, at, &entry); at = &entry) {
        snprintf(key, sizeof key, "%s", entry.key);
        entry.key = key; /* a delete frees the original */
        const bool is_selected = address == NULL || loss_is_key_of_member(key, address);
        if (!is_selected || loss_is_protected(entry.value, by_client)) {
            continue;
        }
        if (loss_delete_entry(lost, key)) {
            count++;
        }
    }
    return count;
}

size_t loss_delete_service(struct lost_instances *lost, const char *name, const char *address, bool by_client) {
    char service[SERVICE_NAME_SIZE], prefix[LOSS_KEY_SIZE];
    snprintf(prefix, sizeof prefix, LOSS_KEY_PREFIX "%s/", service_name_lower(name, service));
    return loss_delete_entries(lost, prefix, address, by_client);
}

#include "agent/discovery/lost_records.h"

#include "agent/base/address_text.h"
#include "agent/base/disposable.h"
#include "agent/base/log.h"
#include "agent/base/lower_case.h"
#include "agent/events/describe.h"
#include "base/minmax.h"
#include "selkie/private/kv.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CLOSED_START "{\"replaced_by\":" /* version 0.15 shows no loss that begins like this */

/* lost->records has an object per service, which maps the key of each record to an array of these fields. */
enum { RECORD_TIME, RECORD_TEXT, RECORD_GENERATION, RECORD_ENDPOINT, RECORD_COUNT, RECORD_IS_STORED };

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

struct selkie_row loss_find_row(const struct lost_instances *lost, const char *key) {
    char service[SERVICE_NAME_SIZE], text[SELKIE_INET_TEXT_SIZE];
    struct selkie_inet address;
    const char *rest = loss_parse_key(key, service) + 1;
    snprintf(text, sizeof text, "%.*s", (int)strcspn(rest, "/"), rest);
    return selkie_inet_parse(&address, text) ? catalog_find_row(lost->catalog, &address) : (struct selkie_row){};
}

json_t *loss_describe(const selkie_node *node, const struct selkie_node_member *member, const struct instance_id *id,
                      const char *shown_id, const char *cause) {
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
    const uint64_t forget_after_s = disposable_seconds(node, &member->address);
    if (forget_after_s != 0) {
        json_put(object, FORGET_AFTER_FIELD, json_count(forget_after_s));
    }
    return object;
}

uint64_t loss_hash_endpoint(const char *member_name, const struct selkie_inet *member, const char *default_id) {
    const uint64_t hash = member_name[0] != '\0' ? fnv64_add(FNV64_INIT, member_name, strlen(member_name) + 1)
                                                 : fnv64_add(FNV64_INIT, member->ip, sizeof member->ip);
    return lower_case_hash(hash, default_id);
}

struct loss_record loss_parse(const char *text, uint64_t age_us) {
    struct loss_record record = {.text = text, .age_us = age_us};
    struct selkie_inet address;
    json_t *object = json_loads(text, 0, NULL);
    if (selkie_inet_parse(&address, json_text_of(object, "member_address"))) {
        record.endpoint = loss_hash_endpoint(json_text_of(object, "member"), &address, json_text_of(object, "id"));
    }
    record.count = json_count_of(object, LOSS_COUNT_FIELD);
    json_decref(object);
    return record;
}

static bool is_text_or_absent(const json_t *record, const char *field) {
    const json_t *value = json_object_get(record, field);
    return value == NULL || json_is_string(value) || json_is_null(value);
}

bool loss_is_valid(const json_t *record) {
    const bool has_texts = json_unpack_ex((json_t *)record, NULL, JSON_VALIDATE_ONLY, "{ss ss ss ss ss ss ss}", "name",
                                          "id", "state", "member", "member_address", "cause", "since") == 0;
    return has_texts && is_text_or_absent(record, "address") && is_text_or_absent(record, "instance_id");
}

/* ---- The table ---- */

static uint64_t read_number(const json_t *fields, size_t index) {
    return (uint64_t)json_integer_value(json_array_get(fields, index));
}

struct loss_record loss_read(const struct lost_instances *lost, const json_t *fields) {
    return (struct loss_record){.text = json_string_value(json_array_get(fields, RECORD_TEXT)),
                                .age_us = selkie_node_now(lost->node) - read_number(fields, RECORD_TIME),
                                .generation = read_number(fields, RECORD_GENERATION),
                                .endpoint = read_number(fields, RECORD_ENDPOINT),
                                .count = read_number(fields, RECORD_COUNT),
                                .is_stored = json_is_true(json_array_get(fields, RECORD_IS_STORED))};
}

static json_t *records_of_key(const struct lost_instances *lost, const char *key) {
    char service[SERVICE_NAME_SIZE];
    (void)loss_parse_key(key, service);
    return json_object_get(lost->records, service);
}

struct loss_record loss_find(const struct lost_instances *lost, const char *key) {
    return loss_read(lost, json_object_get(records_of_key(lost, key), key));
}

void loss_notify_change(struct lost_instances *lost) {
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
    /* A restored loss can be older than the node's clock. */
    const json_int_t time = (json_int_t)selkie_node_now(lost->node) - (json_int_t)record.age_us;
    const json_int_t count = (json_int_t)max_u64(record.count, loss_find(lost, key).count);
    json_t *fields = json_pack("[IoIIIb]", time, json_text(record.text), (json_int_t)record.generation,
                               (json_int_t)record.endpoint, count, record.is_stored);
    (void)json_object_set_new(json_object_get(lost->records, service), key, fields); /* refuses what is not UTF-8 */
    loss_notify_change(lost);
}

void loss_drop(struct lost_instances *lost, const char *key) {
    if (json_object_del(records_of_key(lost, key), key) == 0) {
        loss_notify_change(lost);
    }
}

bool loss_end(struct lost_instances *lost, const char *key) {
    if (loss_find(lost, key).is_stored && selkie_node_kv_delete_reserved(lost->node, key, false) != 0) {
        return false;
    }
    loss_drop(lost, key);
    return true;
}

static bool is_left_behind(const selkie_node *node, const char *text, uint64_t age_us) {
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

void loss_prune_records(const struct lost_instances *lost) {
    const char *service, *key;
    json_t *records, *fields;
    void *next_service, *next_record;
    json_object_foreach_safe(lost->records, next_service, service, records) {
        json_object_foreach_safe(records, next_record, key, fields) {
            const struct loss_record record = loss_read(lost, fields);
            const struct selkie_row row = loss_find_row(lost, key);
            /* A member that has failed with other data than that of our snapshot may have been drained. */
            const bool is_void = selkie_row_is_listed_as_left(&row) || row.source == SELKIE_SOURCE_CHANGED_SNAPSHOT;
            if (record.age_us >= LOSS_KEPT_US || (is_void && !record.is_stored) ||
                is_left_behind(lost->node, record.text, record.age_us)) {
                (void)json_object_del(records, key);
            }
        }
        if (json_object_size(records) == 0) {
            (void)json_object_del(lost->records, service);
        }
    }
}

/* ---- Entries of the store ---- */

bool loss_write_entry(struct lost_instances *lost, const char *key, const char *text, uint64_t ttl_us) {
    const struct selkie_kv_entry entry = {
        .struct_size = sizeof entry, .key = key, .value = text, .value_size = strlen(text), .ttl_us = ttl_us};
    return selkie_node_kv_set_reserved(lost->node, &entry) == 0;
}

void loss_close_entry(struct lost_instances *lost, const char *key, struct loss_record record) {
    char text[80];
    snprintf(text, sizeof text, CLOSED_START "\"\",\"" LOSS_COUNT_FIELD "\":%" PRIu64 "}", record.count);
    if (record.age_us >= LOSS_KEPT_US || !loss_write_entry(lost, key, text, LOSS_KEPT_US - record.age_us)) {
        (void)loss_end(lost, key); /* a full store still takes a delete */
    }
}

bool loss_is_closed(const char *text) {
    return strncmp(text, CLOSED_START, strlen(CLOSED_START)) == 0;
}

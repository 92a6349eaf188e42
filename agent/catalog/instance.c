#include "agent/catalog/instance.h"

#include "agent/catalog/member_records.h"
#include "agent/instances/instance.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* ---- Memory ---- */

static void *own_block(struct member_instances *list, void *block) {
    list->blocks = memory_for_one_more(list->blocks, list->block_count, &list->block_capacity, sizeof block);
    list->blocks[list->block_count++] = block;
    return block;
}

static char *own_text(struct member_instances *list, const char *text) {
    return own_block(list, memory_copy(text));
}

void member_instances_free(struct member_instances *list) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].source != NULL) {
            known_record_release(list->items[i].source);
        }
    }
    for (size_t i = 0; i < list->block_count; i++) {
        free(list->blocks[i]);
    }
    free(list->blocks);
    free(list->items);
    *list = (struct member_instances){0};
}

/* ---- Health ---- */

static enum record_status status_in_member_data(const struct selkie_node_instance *listed) {
    if (listed->health == SELKIE_HEALTH_PASSING) {
        return RECORD_PASSING;
    }
    return listed->health == SELKIE_HEALTH_UNCHECKED ? RECORD_STARTING : RECORD_CRITICAL;
}

static void set_default_check(struct member_instances *list, struct instance_record *record,
                              enum record_status status) {
    const size_t id_size = sizeof "service:" + strlen(record->id);
    struct record_check *check = own_block(list, memory_resize(NULL, sizeof *check + id_size, 1));
    char *id = (char *)(check + 1);
    snprintf(id, id_size, "service:%s", record->id);
    *check = (struct record_check){.id = id, .name = id, .type = "", .status = status};
    record->checks = check;
    record->check_count = 1;
}

/* Member data does not say which check has changed, so all get its verdict until the record agrees. */
static void impose_status(struct member_instances *list, struct instance_record *record, enum record_status status) {
    if ((record_worst_status(record) <= RECORD_WARNING) == (status == RECORD_PASSING)) {
        return;
    }
    if (record->check_count == 0) {
        set_default_check(list, record, status);
        return;
    }
    struct record_check *checks = own_block(list, memory_resize(NULL, record->check_count, sizeof *checks));
    for (size_t i = 0; i < record->check_count; i++) {
        checks[i] = record->checks[i];
        checks[i].status = status;
    }
    record->checks = checks;
}

const char *catalog_instance_state(const struct catalog_instance *instance, bool is_in_maintenance) {
    if (instance->record.is_draining || is_in_maintenance) {
        return "draining";
    }
    if (instance->status <= RECORD_WARNING) {
        return "passing";
    }
    return instance->status == RECORD_STARTING ? "starting" : "failing";
}

struct selkie_node_instance catalog_instance_for_node(const struct catalog_instance *instance,
                                                      const struct selkie_node_member *member) {
    static const enum selkie_health healths[] = {
        [RECORD_STARTING] = SELKIE_HEALTH_UNCHECKED, [RECORD_CRITICAL] = SELKIE_HEALTH_FAILING};
    struct selkie_node_instance converted = {.struct_size = sizeof converted,
                                             .service = instance->record.service,
                                             .address = instance->endpoint,
                                             .tags = "",
                                             .weight = instance->record.weight,
                                             .is_strict = instance->record.is_strict,
                                             .health = healths[instance->status],
                                             .has_own_address = instance->record.host[0] != '\0',
                                             .is_draining = instance->record.is_draining};
    if (!converted.has_own_address) {
        memcpy(converted.address.ip, member->address.ip, sizeof converted.address.ip);
    }
    if (converted.is_draining || selkie_node_maintenance(member) != NULL) {
        converted.state = SELKIE_SERVICE_DRAINING;
    } else {
        converted.state = converted.health == SELKIE_HEALTH_PASSING ? SELKIE_SERVICE_PASSING : SELKIE_SERVICE_FAILING;
    }
    return converted;
}

/* ---- Merging ---- */

static struct catalog_instance *add_instance(struct member_instances *list, const struct catalog_instance *instance) {
    list->items = memory_for_one_more(list->items, list->count, &list->capacity, sizeof *instance);
    list->items[list->count] = *instance;
    return &list->items[list->count++];
}

static void add_record(struct member_instances *list, struct known_record *known) {
    const struct instance_record *record = known->record;
    const bool has_ip = record->host[0] == '\0' || !selkie_inet_is_unspecified(&known->address);
    const bool fits_dns = has_ip && record->port != 0 && service_name_is_valid(record->service);
    known->references++;
    (void)add_instance(
        list,
        &(struct catalog_instance){
            .record = *record, .endpoint = known->address, .has_record = true, .is_in_dns = fits_dns, .source = known});
}

static void split_tags(struct member_instances *list, struct instance_record *record, const char *labels) {
    char *rest = own_text(list, labels);
    const char **tags = own_block(list, memory_resize(NULL, strlen(labels) / 2 + 1, sizeof *tags));
    for (const char *tag; (tag = strtok_r(rest, ",", &rest)) != NULL;) {
        tags[record->tag_count++] = tag;
    }
    record->tags = tags;
}

static void add_listed(struct member_instances *list, const struct selkie_node_instance *listed, const char *id) {
    char ip[SELKIE_INET_TEXT_SIZE];
    struct catalog_instance *instance = add_instance(
        list,
        &(struct catalog_instance){.is_in_member_data = true, .is_in_dns = true, .is_pending = listed->has_record});
    instance->endpoint = instance_id_of(listed).address;
    instance->record = (struct instance_record){
        .id = own_text(list, id),
        .service = own_text(list, listed->service),
        .host = listed->has_own_address ? own_text(list, catalog_format_ip(&listed->address, ip)) : "",
        .port = selkie_inet_port(&listed->address),
        .weight = listed->weight,
        .warning_weight = 1,
        .is_strict = listed->is_strict,
        .is_draining = listed->is_draining,
        .drain_reason = ""};
    if (listed->tags[0] != '\0') {
        split_tags(list, &instance->record, listed->tags);
    }
    set_default_check(list, &instance->record, status_in_member_data(listed));
}

static bool has_same_endpoint(const struct catalog_instance *instance, const struct instance_id *id) {
    return instance->record.port == selkie_inet_port(&id->address) &&
           selkie_inet_same_address(&instance->endpoint, &id->address) &&
           (instance->record.host[0] == '\0') == selkie_inet_is_unspecified(&id->address) &&
           strcasecmp(instance->record.service, id->service) == 0;
}

/* The first `record_count` instances of the list are records. A record can arrive before the mark. */
static void merge_listed(struct member_instances *list, size_t record_count,
                         const struct selkie_node_instance *listed) {
    const struct instance_id id = instance_id_of(listed);
    char text[INSTANCE_ID_SIZE];
    struct catalog_instance *described = NULL;
    size_t count = 0;
    instance_id_format(&id, text);
    for (size_t i = 0; i < record_count; i++) {
        struct catalog_instance *instance = &list->items[i];
        if (has_same_endpoint(instance, &id) && (listed->has_record || strcmp(instance->record.id, text) == 0)) {
            instance->is_in_member_data = instance->is_in_dns = true;
            described = instance;
            count++;
        }
    }
    if (count == 0) {
        add_listed(list, listed, text);
    } else if (count == 1) {
        impose_status(list, &described->record, status_in_member_data(listed));
        described->record.is_draining = listed->is_draining;
    }
}

static int compare_in_member(const void *a, const void *b) {
    const struct catalog_instance *one = a, *other = b;
    const int order = strcasecmp(one->record.service, other->record.service);
    return order != 0 ? order : strcmp(one->record.id, other->record.id);
}

struct member_instances member_instances_merge(const struct selkie_node_member *member,
                                               const struct member_records *records) {
    struct member_instances list = {0};
    struct selkie_node_instance listed;
    char text[SELKIE_INET_TEXT_SIZE];
    for (size_t i = 0; records != NULL && i < records->count; i++) {
        if (records->items[i]->record != NULL) {
            add_record(&list, records->items[i]);
        }
    }
    const size_t record_count = list.count;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(member, &cursor, &listed);) {
        merge_listed(&list, record_count, &listed);
    }
    if (list.count == 0) {
        return list;
    }
    list.items = memory_resize(list.items, list.count, sizeof *list.items);
    const char *ip = own_text(&list, catalog_format_ip(&member->address, text));
    for (size_t i = 0; i < list.count; i++) {
        struct catalog_instance *instance = &list.items[i];
        instance->status = record_worst_status(&instance->record);
        instance->address = instance->record.host[0] != '\0' ? instance->record.host : ip;
    }
    qsort(list.items, list.count, sizeof *list.items, compare_in_member);
    return list;
}

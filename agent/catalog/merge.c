/* The instances of one member, merged from its member data and its records. Each is one allocation, which ends with
 * whatever its record does not supply. Only member data and the records that have changed are merged again. */
#include "agent/catalog/state.h"
#include "base/fnv.h"
#include "base/minmax.h"

#include <stdlib.h>
#include <strings.h>

#define CHECK_PREFIX "service:"

/* ---- Descriptions ---- */

const char *catalog_format_ip(const struct selkie_inet *address, char text[SELKIE_INET_TEXT_SIZE]) {
    selkie_inet_format(address, text);
    *strrchr(text, ':') = '\0';
    text[strcspn(text, "]")] = '\0';
    return text[0] == '[' ? memmove(text, text + 1, strlen(text)) : text;
}

const char *instance_health_name(enum instance_health health) {
    static const char *const names[] = {"passing", "starting", "failing", "draining"};
    return names[health];
}

struct selkie_node_member catalog_describe_member(const struct catalog_member *member) {
    const enum selkie_member_status live = member->is_suspect ? SELKIE_MEMBER_SUSPECT : SELKIE_MEMBER_ALIVE;
    return (struct selkie_node_member){.struct_size = sizeof(struct selkie_node_member),
                                       .name = member->has_name ? member->name : "",
                                       .tags = member->tags,
                                       .services = member->services,
                                       .address = member->address,
                                       .status = member->is_failed ? SELKIE_MEMBER_FAILED : live,
                                       .is_self = member->is_self,
                                       .is_impaired = member->is_impaired};
}

struct selkie_node_instance catalog_describe_instance(const struct catalog_instance *instance) {
    static const enum selkie_health healths[] = {
        [STATUS_STARTING] = SELKIE_HEALTH_UNCHECKED, [STATUS_CRITICAL] = SELKIE_HEALTH_FAILING};
    static const enum selkie_service_state states[] = {SELKIE_SERVICE_PASSING, SELKIE_SERVICE_FAILING,
                                                       SELKIE_SERVICE_FAILING, SELKIE_SERVICE_DRAINING};
    struct selkie_node_instance described = {.struct_size = sizeof described,
                                             .service = instance->record.service,
                                             .address = instance->endpoint,
                                             .tags = "",
                                             .weight = instance->record.weight,
                                             .is_strict = instance->record.is_strict,
                                             .health = healths[instance->status],
                                             .state = states[instance->health],
                                             .has_own_address = instance->record.host[0] != '\0',
                                             .is_draining = instance->record.is_draining};
    if (!described.has_own_address) {
        memcpy(described.address.ip, instance->member->address.ip, sizeof described.address.ip);
    }
    return described;
}

/* ---- One instance ---- */

static char *append_text(char **end, const char *text) {
    char *copy = *end;
    *end = stpcpy(copy, text) + 1;
    return copy;
}

static size_t size_of_default_check(const char *id) {
    return sizeof(struct record_check) + sizeof CHECK_PREFIX + strlen(id);
}

/* Moves the ID of the record into that of the check. Returns the end of what it has used of `space`. */
static char *set_default_check(struct instance_record *record, void *space, enum check_status status) {
    struct record_check *check = space;
    char *id = (char *)(check + 1), *end = stpcpy(id, CHECK_PREFIX);
    *check = (struct record_check){.id = id, .name = id, .type = "", .status = status};
    record->id = append_text(&end, record->id);
    record->checks = check;
    record->check_count = 1;
    return end;
}

static enum check_status status_in_member_data(const struct selkie_node_instance *listed) {
    if (listed->health == SELKIE_HEALTH_PASSING) {
        return STATUS_PASSING;
    }
    return listed->health == SELKIE_HEALTH_UNCHECKED ? STATUS_STARTING : STATUS_CRITICAL;
}

static struct catalog_instance *from_member_data(const struct selkie_node_instance *listed,
                                                 const struct selkie_inet *endpoint, const char *id) {
    char ip[SELKIE_INET_TEXT_SIZE];
    const char *host = listed->has_own_address ? catalog_format_ip(&listed->address, ip) : "";
    size_t tag_count = listed->tags[0] != '\0';
    for (const char *at = listed->tags; *at != '\0'; at++) {
        tag_count += *at == ',';
    }
    const size_t texts_size = strlen(listed->service) + strlen(host) + strlen(listed->tags) + 3;
    struct catalog_instance *instance =
        memory_resize(NULL, sizeof *instance + tag_count * sizeof(char *) + size_of_default_check(id) + texts_size, 1);
    const char **tags = (const char **)(instance + 1);
    *instance = (struct catalog_instance){.record = {.id = id,
                                                     .port = selkie_inet_port(&listed->address),
                                                     .weight = listed->weight,
                                                     .warning_weight = 1,
                                                     .is_strict = listed->is_strict,
                                                     .is_draining = listed->is_draining,
                                                     .drain_reason = "",
                                                     .tags = tags},
                                          .endpoint = *endpoint,
                                          .is_in_member_data = true,
                                          .is_pending = listed->has_record};
    char *end = set_default_check(&instance->record, tags + tag_count, status_in_member_data(listed)), *rest;
    instance->record.service = append_text(&end, listed->service);
    instance->record.host = append_text(&end, host);
    for (char *tag = strtok_r(append_text(&end, listed->tags), ",", &rest); tag != NULL;
         tag = strtok_r(NULL, ",", &rest)) {
        tags[instance->record.tag_count++] = tag;
    }
    instance->digest = records_hash(&instance->record);
    return instance;
}

static struct catalog_instance *from_record(struct known_record *known) {
    struct catalog_instance *instance = memory_resize(NULL, 1, sizeof *instance);
    *instance = (struct catalog_instance){.record = *known->record,
                                          .source = known,
                                          .digest = known->digest,
                                          .endpoint = known->endpoint,
                                          .has_record = true};
    known->references++;
    return instance;
}

static enum instance_health health_of(enum check_status status, bool is_draining) {
    static const enum instance_health healths[] = {
        [STATUS_STARTING] = INSTANCE_STARTING, [STATUS_CRITICAL] = INSTANCE_FAILING};
    return is_draining ? INSTANCE_DRAINING : healths[status];
}

/* Member data does not say which check has changed, so all get its verdict until the record agrees. Of instances that
 * share an endpoint it describes the best, so it can only make them worse. */
static struct catalog_instance *apply_entry_health(struct catalog_instance *instance,
                                                   const struct selkie_node_instance *listed, bool is_shared) {
    const struct instance_record *record = instance->source->record;
    const enum check_status status = status_in_member_data(listed), recorded = record_worst_status(record);
    instance->is_in_member_data = true;
    if (is_shared && health_of(recorded, record->is_draining) >= health_of(status, listed->is_draining)) {
        return instance;
    }
    instance->record = *record;
    instance->record.is_draining = listed->is_draining;
    if (health_of(recorded, false) == health_of(status, false) || (is_shared && listed->is_draining)) {
        return instance;
    }
    if (record->check_count == 0) {
        instance = memory_resize(instance, sizeof *instance + size_of_default_check(record->id), 1);
        (void)set_default_check(&instance->record, instance + 1, status);
        return instance;
    }
    instance = memory_resize(instance, sizeof *instance + record->check_count * sizeof *record->checks, 1);
    struct record_check *checks = (struct record_check *)(instance + 1);
    for (size_t i = 0; i < record->check_count; i++) {
        checks[i] = record->checks[i];
        checks[i].status = status;
    }
    instance->record.checks = checks;
    return instance;
}

static void derive_fields(struct catalog_instance *instance, const struct catalog_member *member) {
    const bool is_draining = instance->record.is_draining || member->maintenance != NULL;
    instance->status = record_worst_status(&instance->record);
    instance->health = health_of(instance->status, is_draining);
    instance->address = instance->record.host[0] != '\0' ? instance->record.host : member->ip;
    instance->digest = fnv64_add(instance->digest, &member->address, SELKIE_INET_ADDR_SIZE);
}

static bool is_unchanged(const struct catalog_instance *a, const struct catalog_instance *b) {
    return a->source == b->source && a->digest == b->digest && a->health == b->health && a->status == b->status &&
           a->record.is_draining == b->record.is_draining && a->is_in_member_data == b->is_in_member_data &&
           a->is_pending == b->is_pending && a->is_incomplete == b->is_incomplete;
}

static void free_instance(const struct catalog_instance *instance) {
    if (instance->source != NULL) {
        records_release(instance->source);
    }
    free((void *)instance);
}

/* ---- The instances of a member ---- */

/* A record can have the default ID of another instance. */
static int order_in_member(const void *a, const void *b) {
    const struct catalog_instance *one = a, *other = b;
    const int order = records_order(&one->record, &other->record);
    return order != 0 ? order : one->has_record - other->has_record;
}

const struct catalog_instance *merge_seek(struct catalog_instances *rest, const struct catalog_instance *like) {
    while (rest->count > 0) {
        const struct catalog_instance *first = rest->items[0];
        const int order = first == like ? 0 : order_in_member(first, like);
        if (order > 0) {
            return NULL;
        }
        rest->items++;
        rest->count--;
        if (order == 0) {
            return first;
        }
    }
    return NULL;
}

/* Like merge_seek, for the instance that was made from this very record. */
static const struct catalog_instance *seek_by_record(struct catalog_instances *rest, const struct known_record *known) {
    if (rest->count > 0 && rest->items[0]->source == known) {
        return merge_seek(rest, rest->items[0]);
    }
    const struct catalog_instance like = {.record = *known->record, .has_record = true};
    const struct catalog_instance *found = merge_seek(rest, &like);
    return found != NULL && found->source == known ? found : NULL;
}

/* One call of merge_instances. */
struct merge {
    const struct catalog *catalog;
    const struct catalog_member *owner, *next;
    bool are_all_incomplete;
    struct member_records *records; /* may be NULL */
    struct sorted list;             /* instances of the owner that stay, and new ones, which have no member yet */
    struct sorted plain;            /* the new instances without a record, until they join the list */
    size_t listed_count;            /* at most so many instances are in member data */
};

static bool is_new(const struct catalog_instance *instance) {
    return instance->member == NULL;
}

/* Whether the instances that only a record describes stay as they are, if their records do. */
static bool can_stay(const struct merge *merge) {
    const struct catalog_member *owner = merge->owner, *next = merge->next;
    return merge->records->merged.were_all_incomplete == merge->are_all_incomplete && owner->ip == next->ip &&
           (owner->maintenance == NULL) == (next->maintenance == NULL);
}

static bool is_allowed(struct known_record *known, const struct selkie_credential_info *credential) {
    const bool was_checked = credential->serial != 0 && known->allowed_serial == credential->serial;
    if (!was_checked && !records_is_allowed(known, credential)) {
        return false;
    }
    known->allowed_serial = credential->serial;
    return true;
}

/* Returns the instances from `first` up to `end`. */
static struct catalog_instances slice(struct catalog_instances list, size_t first, size_t end) {
    return end > first ? (struct catalog_instances){list.items + first, end - first} : (struct catalog_instances){0};
}

static void append_all(struct sorted *list, struct catalog_instances instances) {
    if (instances.count > 0) {
        memcpy(list->items + list->count, instances.items, instances.count * sizeof(void *));
        list->count += instances.count;
    }
}

/* Adds instances of the owner whose records have not changed. It reads only those that member data has described. */
static void add_unchanged(struct merge *merge, struct catalog_instances rest) {
    const struct catalog_instances listed = merge->owner->in_member_data;
    for (size_t i = 0; i < listed.count && rest.count > 0; i++) {
        const struct catalog_instance *old = listed.items[i];
        const size_t index =
            rest.items[0] == old ? 0 : sorted_search(rest.items, rest.count, order_in_member, old, SORTED_AT);
        if (index == rest.count || rest.items[index] != old) {
            continue;
        }
        append_all(&merge->list, slice(rest, 0, index));
        if (old->source != NULL) {
            merge->list.items[merge->list.count++] = from_record(old->source);
        }
        rest = slice(rest, index + 1, rest.count);
    }
    append_all(&merge->list, rest);
}

/* Returns the place of a record's instance among those of the owner. */
static size_t find_previous(const struct merge *merge, const struct known_record *known, enum sorted_side side) {
    const struct catalog_instances previous = merge->owner->instances;
    const struct catalog_instance like = {.record = *known->record, .has_record = true};
    return sorted_search(previous.items, previous.count, order_in_member, &like, side);
}

static void add_records(struct merge *merge) {
    const struct sorted *by_id = &merge->records->by_id;
    const struct catalog_instances previous = merge->owner->instances;
    struct merged_records *merged = &merge->records->merged;
    struct selkie_credential_info credential;
    const bool is_certified =
        selkie_node_find_credential(merge->catalog->options.node, &merge->next->address, &credential) &&
        credential.name[0] != '\0';
    const uint64_t serial = is_certified ? credential.serial : 0;
    const bool has_same_rights = serial == merged->serial && (serial != 0 || !is_certified);
    const bool may_stay = can_stay(merge);
    const size_t head = may_stay && has_same_rights ? merged->head : 0;
    const size_t tail = may_stay && has_same_rights ? min_size(merged->tail, by_id->count - head) : 0;
    const size_t first = head > 0 ? find_previous(merge, by_id->items[head - 1], SORTED_AFTER) : 0;
    const size_t end = tail > 0 ? find_previous(merge, by_id->items[by_id->count - tail], SORTED_AT) : previous.count;

    struct catalog_instances rest = slice(previous, first, end);
    sorted_reserve(&merge->list, by_id->count);
    add_unchanged(merge, slice(previous, 0, first));
    for (size_t i = head; i < by_id->count - tail; i++) {
        struct known_record *known = by_id->items[i];
        if (is_certified && !is_allowed(known, &credential)) {
            continue;
        }
        const struct catalog_instance *old = may_stay ? seek_by_record(&rest, known) : NULL;
        const bool stays = old != NULL && !old->is_in_member_data;
        merge->list.items[merge->list.count++] = stays ? (void *)old : from_record(known);
    }
    add_unchanged(merge, slice(previous, end, previous.count));
    *merged = (struct merged_records){by_id->count, by_id->count, serial, merge->are_all_incomplete};
}

/* Returns the place of the record's instance in the list. It is NULL if the member may not have that instance, or if
 * this entry at the record's endpoint does not stand for it. */
static void **find_listed(const struct merge *merge, const struct known_record *known,
                          const struct selkie_node_instance *listed, const char *default_id) {
    const struct sorted *list = &merge->list;
    const bool has_host_name = known->record->host[0] != '\0' && selkie_inet_is_unspecified(&known->endpoint);
    if (has_host_name || known->record->port != selkie_inet_port(&listed->address)) {
        return NULL;
    }
    if (!listed->has_record && strcmp(known->record->id, default_id) != 0) { /* a record can arrive before the mark */
        return NULL;
    }
    const struct catalog_instance like = {.record = *known->record, .has_record = true};
    const size_t index = sorted_search(list->items, list->count, order_in_member, &like, SORTED_AT);
    return index < list->count && order_in_member(list->items[index], &like) == 0 ? &list->items[index] : NULL;
}

/* Applies an entry to the instances of its records. Returns false if there are none. */
static bool apply_entry_to_records(struct merge *merge, const struct selkie_node_instance *listed,
                                   const struct instance_id *id, const char *default_id) {
    const struct sorted *all = &merge->records->by_endpoint;
    const size_t first = sorted_search(all->items, all->count, records_order_by_endpoint, id, SORTED_AT);
    size_t end = first, count = 0;
    for (; end < all->count && records_order_by_endpoint(all->items[end], id) == 0; end++) {
        if (find_listed(merge, all->items[end], listed, default_id) != NULL) {
            count++;
        }
    }
    for (size_t i = first; i < end; i++) {
        void **place = find_listed(merge, all->items[i], listed, default_id);
        if (place != NULL) {
            *place = apply_entry_health(is_new(*place) ? *place : from_record(all->items[i]), listed, count > 1);
        }
    }
    merge->listed_count += count;
    return count > 0;
}

/* An endpoint that faulty member data repeats counts once. */
static void add_listed(struct merge *merge, const struct selkie_node_instance *listed) {
    const struct instance_id id = instance_id_of(listed);
    char text[INSTANCE_ID_SIZE];
    const struct catalog_instance plain = {.record = {.service = listed->service, .id = instance_id_format(&id, text)}};
    if (merge->records != NULL && apply_entry_to_records(merge, listed, &id, text)) {
        return;
    }
    if (sorted_find(&merge->plain, order_in_member, &plain) == NULL) {
        sorted_insert(&merge->plain, order_in_member, &plain, from_member_data(listed, &id.address, text));
        merge->listed_count++;
    }
}

/* Completes a new instance. Returns it, or `old` if nothing differs. `old` has the same ID, and may be NULL. */
static const struct catalog_instance *finish_instance(const struct merge *merge, struct catalog_instance *instance,
                                                      const struct catalog_instance *old) {
    /* An instance that gets its first record keeps its plain description until that record arrives. */
    const bool was_shown = old != NULL && !old->is_incomplete;
    instance->is_incomplete =
        merge->are_all_incomplete || (instance->is_pending && merge->catalog->has_store && !was_shown);
    instance->member = merge->owner;
    derive_fields(instance, merge->next);
    if (old != NULL && merge->owner->ip == merge->next->ip && is_unchanged(old, instance)) {
        free_instance(instance);
        return old;
    }
    return instance;
}

/* The list of those in member data shares the allocation of all instances. */
static void finish_instances(const struct merge *merge, struct catalog_member *next) {
    const size_t count = merge->list.count;
    const size_t listed_max = merge->records != NULL ? merge->listed_count : 0;
    const struct catalog_instance **items = memory_resize(NULL, count + listed_max + 1, sizeof(void *));
    const struct catalog_instance **listed = merge->records != NULL ? items + count : items;
    struct catalog_instances previous = merge->owner->instances;
    size_t listed_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct catalog_instance *instance = merge->list.items[i];
        const bool is_shared = previous.count > 0 && previous.items[0] == instance; /* saves reading the instance */
        const struct catalog_instance *old = merge_seek(&previous, instance);
        items[i] = !is_shared && is_new(instance) ? finish_instance(merge, instance, old) : instance;
        if (!is_shared && items[i]->is_in_member_data) {
            listed[listed_count++] = items[i];
        }
    }
    next->instances = (struct catalog_instances){items, count};
    next->in_member_data = (struct catalog_instances){listed, listed_count};
}

void merge_instances(const struct catalog *catalog, const struct catalog_member *owner, struct catalog_member *next,
                     bool are_all_incomplete) {
    const struct selkie_node_member data = catalog_describe_member(next);
    struct member_records *records = records_find(catalog, &next->address);
    struct merge merge = {.catalog = catalog, .owner = owner, .next = next, .are_all_incomplete = are_all_incomplete};
    struct selkie_node_instance listed;
    if (records != NULL && (next->has_name || next->is_failed)) {
        merge.records = records;
        add_records(&merge);
    } else if (records != NULL) {
        records->merged = (struct merged_records){0};
    }
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(&data, &cursor, &listed);) {
        add_listed(&merge, &listed);
    }
    sorted_insert_all(&merge.list, order_in_member, merge.plain.items, merge.plain.count);
    finish_instances(&merge, next);
    free(merge.list.items);
    free(merge.plain.items);
}

/* Drops what both lists have in common at their beginning and their end. That is most of a member with thousands. */
static void merge_trim(struct catalog_instances *a, struct catalog_instances *b) {
    enum { BLOCK = 64 };
    while (min_size(a->count, b->count) > BLOCK && memcmp(a->items, b->items, BLOCK * sizeof(void *)) == 0) {
        *a = slice(*a, BLOCK, a->count);
        *b = slice(*b, BLOCK, b->count);
    }
    while (min_size(a->count, b->count) > BLOCK &&
           memcmp(a->items + a->count - BLOCK, b->items + b->count - BLOCK, BLOCK * sizeof(void *)) == 0) {
        a->count -= BLOCK;
        b->count -= BLOCK;
    }
    for (; a->count > 0 && b->count > 0; a->count--, b->count--) {
        if (a->items[0] == b->items[0]) {
            a->items++;
            b->items++;
        } else if (a->items[a->count - 1] != b->items[b->count - 1]) {
            return;
        }
    }
}

struct catalog_instances catalog_instances_without(struct catalog_instances list, struct catalog_instances others) {
    merge_trim(&list, &others);
    const struct catalog_instance **items = memory_resize(NULL, list.count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        if (merge_seek(&others, list.items[i]) != list.items[i]) {
            items[count++] = list.items[i];
        }
    }
    return (struct catalog_instances){items, count};
}

void merge_free(struct catalog_instances list, struct catalog_instances rest) {
    void *items = (void *)list.items;
    merge_trim(&list, &rest);
    for (size_t i = 0; i < list.count; i++) {
        if (merge_seek(&rest, list.items[i]) != list.items[i]) {
            free_instance(list.items[i]);
        }
    }
    free(items);
}

/* The routes catalog/ and health/. */
#include "agent/agent_state.h"
#include "agent/consul/discovery.h"
#include "agent/consul/objects.h"
#include "agent/registry/by_id.h"
#include "base/minmax.h"
#include "cli/memory.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { ITEMS_PER_STEP = 16, TEXT_SIZE = 256 };

/* The sort key of the last item that was written. The catalog may change between two steps, so a position would skip
 * or repeat items that stay. */
struct catalog_cursor {
    enum { AT_START, IN_MEMBERS, IN_INSTANCES } part;
    struct catalog_member member;     /* name NULL: none yet */
    struct catalog_instance instance; /* member NULL: none yet */
    char name[TEXT_SIZE], service[TEXT_SIZE], id[TEXT_SIZE];
};

/* What a step works with. */
struct listing {
    const struct consul_call *call;
    struct catalog_cursor *cursor;
    struct consul_answer *answer;
    const struct catalog_view *view;
    const char *status; /* lists only the checks that have it; NULL: all */
};

typedef void instance_writer(const struct listing *listing, const struct catalog_instance *instance);
typedef void member_writer(const struct listing *listing, const struct catalog_member *member);

/* ---- Filters ---- */

/* The filter is KEY:VALUE, and a tag KEY=VALUE. */
static bool has_meta(const struct catalog_member *member, const char *filter) {
    const char *colon = strchr(filter, ':');
    const size_t length = colon != NULL ? (size_t)(colon - filter) : strlen(filter);
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        if (strncmp(tag, filter, length) == 0 && tag[length] == '=') {
            return strcmp(tag + length + 1, colon != NULL ? colon + 1 : "") == 0;
        }
    }
    return false;
}

static bool selects_member(const struct consul_call *call, const struct catalog_member *member) {
    const char *filter;
    for (size_t position = 0; (filter = consul_next_parameter(call, "node-meta", &position)) != NULL;) {
        if (!has_meta(member, filter)) {
            return false;
        }
    }
    return true;
}

/* Consul ignores case here, too. An empty parameter selects everything. */
static bool has_service_tag(const struct instance_record *record, const char *tag) {
    for (size_t i = 0; i < record->tag_count; i++) {
        if (strcasecmp(record->tags[i], tag) == 0) {
            return true;
        }
    }
    return *tag == '\0';
}

static bool selects_instance(const struct consul_call *call, const struct catalog_instance *instance) {
    const char *tag;
    for (size_t position = 0; (tag = consul_next_parameter(call, "tag", &position)) != NULL;) {
        if (!has_service_tag(&instance->record, tag)) {
            return false;
        }
    }
    return selects_member(call, instance->member);
}

static bool is_healthy(const struct catalog_instance *instance) {
    const struct catalog_member *member = instance->member;
    return instance->status == RECORD_PASSING && !instance->record.is_draining && member->maintenance == NULL &&
           (!member->is_failed || instance->is_held);
}

/* ---- Walking through the catalog ---- */

/* The first step appends `opening`. */
static struct listing begin_step(const struct consul_call *call, struct catalog_cursor *cursor,
                                 struct consul_answer *answer, const char *opening) {
    if (cursor->part == AT_START) {
        cursor->part = IN_MEMBERS;
        answer_raw(answer, opening);
    }
    return (struct listing){call, cursor, answer, service_catalog_read(call->agent), NULL};
}

static bool end_step(const struct listing *listing, bool has_more, const char *closing) {
    answer_raw(listing->answer, has_more ? "" : closing);
    return has_more;
}

static void remember_member(struct catalog_cursor *cursor, const struct catalog_member *member) {
    snprintf(cursor->name, sizeof cursor->name, "%s", member->name);
    cursor->member = (struct catalog_member){.name = cursor->name, .address = member->address};
}

static void remember_instance(struct catalog_cursor *cursor, const struct catalog_instance *instance) {
    remember_member(cursor, instance->member);
    snprintf(cursor->service, sizeof cursor->service, "%s", instance->record.service);
    snprintf(cursor->id, sizeof cursor->id, "%s", instance->record.id);
    cursor->instance =
        (struct catalog_instance){.record = {.service = cursor->service, .id = cursor->id}, .member = &cursor->member};
}

static size_t find_next_instance(const struct catalog_cursor *cursor, struct catalog_instances list) {
    size_t low = 0, high = cursor->instance.member != NULL ? list.count : 0;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (service_catalog_compare_instances(list.items[middle], &cursor->instance) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static size_t find_next_member(const struct catalog_cursor *cursor, const struct catalog_view *view) {
    size_t low = 0, high = cursor->member.name != NULL ? view->member_count : 0;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (service_catalog_compare_members(view->members[middle], &cursor->member) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* Both write the next items that the request selects, and return false at the end of the list. */
static bool walk_instances(const struct listing *listing, struct catalog_instances list, instance_writer *write) {
    const size_t first = find_next_instance(listing->cursor, list), end = min_size(first + ITEMS_PER_STEP, list.count);
    for (size_t i = first; i < end; i++) {
        if (selects_instance(listing->call, list.items[i])) {
            write(listing, list.items[i]);
        }
    }
    if (end < list.count) {
        remember_instance(listing->cursor, list.items[end - 1]);
    }
    return end < list.count;
}

static bool walk_members(const struct listing *listing, member_writer *write) {
    const struct catalog_view *view = listing->view;
    const size_t first = find_next_member(listing->cursor, view);
    const size_t end = min_size(first + ITEMS_PER_STEP, view->member_count);
    for (size_t i = first; i < end; i++) {
        if (selects_member(listing->call, view->members[i])) {
            write(listing, view->members[i]);
        }
    }
    if (end < view->member_count) {
        remember_member(listing->cursor, view->members[end - 1]);
    }
    return end < view->member_count;
}

/* ---- Checks ---- */

static void list_check(const struct listing *listing, const struct catalog_member *member,
                       const struct instance_record *service, struct consul_check check) {
    if (listing->status == NULL || strcmp(check.status, listing->status) == 0) {
        answer_separate(listing->answer);
        consul_write_check(listing->answer, "", member->name, service, &check);
    }
}

static void list_node_checks_for(const struct listing *listing, const struct catalog_member *member, bool is_held) {
    struct consul_check liveness = {.id = "serfHealth", .name = "Serf Health Status"};
    liveness.status = member->is_failed && !is_held ? "critical" : "passing";
    liveness.output = is_held ? CATALOG_HELD_TEXT : NULL;
    list_check(listing, member, NULL, liveness);
    if (member->maintenance != NULL) {
        list_check(listing, member, NULL, consul_maintenance_check(member->maintenance));
    }
}

static void list_node_checks(const struct listing *listing, const struct catalog_member *member) {
    list_node_checks_for(listing, member, false);
}

static void list_service_checks(const struct listing *listing, const struct catalog_instance *instance) {
    const struct instance_record *record = &instance->record;
    const struct checks *own =
        instance->member->is_self ? by_id_checks(&listing->call->agent->services, record->id) : NULL;
    char id[CONSUL_DRAIN_ID_SIZE];
    for (size_t i = 0; i < record->check_count; i++) {
        const struct record_check *given = &record->checks[i];
        const struct check *running = own != NULL ? checks_find(own, given->id) : NULL;
        const struct check_view view = running != NULL ? check_describe(running) : (struct check_view){.id = NULL};
        const char *status = record_status_name(given->status == RECORD_STARTING ? RECORD_CRITICAL : given->status);
        const char *type = strcmp(given->type, "program") == 0 ? "script" : given->type;
        list_check(listing, instance->member, record,
                   (struct consul_check){given->id, given->name, status, type, view.notes, view.output});
    }
    if (record->is_draining) {
        list_check(listing, instance->member, record, consul_drain_check(id, record->id, record->drain_reason));
    }
}

/* ---- catalog/ ---- */

static const char *datacenter_of(const struct listing *listing) {
    return listing->call->agent->options.consul.datacenter;
}

static void write_node(const struct listing *listing, const char *before, const struct catalog_member *member) {
    answer_raw(listing->answer, before);
    consul_write_node_fields(listing->answer, "{", member, datacenter_of(listing));
    consul_write_meta(listing->answer, ",\"Meta\":", member->tags);
    answer_raw(listing->answer, "}");
}

static void list_node(const struct listing *listing, const struct catalog_member *member) {
    answer_separate(listing->answer);
    write_node(listing, "", member);
}

static bool step_catalog_nodes(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct listing listing = begin_step(call, cursor, answer, "[");
    return end_step(&listing, walk_members(&listing, list_node), "]");
}

static void list_service_by_id(const struct listing *listing, const struct catalog_instance *instance) {
    answer_separate(listing->answer);
    answer_string(listing->answer, "", instance->record.id);
    consul_write_service(listing->answer, ":", &instance->record, instance->address, datacenter_of(listing));
}

static bool step_catalog_node(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct listing listing = begin_step(call, cursor, answer, "");
    const struct catalog_member *member = service_catalog_find_member(listing.view, call->name);
    if (listing.cursor->part == IN_MEMBERS) {
        if (member == NULL) {
            return end_step(&listing, false, "null");
        }
        listing.cursor->part = IN_INSTANCES;
        write_node(&listing, "{\"Node\":", member);
        answer_raw(answer, ",\"Services\":{");
    }
    return end_step(&listing, member != NULL && walk_instances(&listing, member->instances, list_service_by_id), "}}");
}

static void list_catalog_entry(const struct listing *listing, const struct catalog_instance *instance) {
    answer_separate(listing->answer);
    consul_write_node_fields(listing->answer, "{", instance->member, datacenter_of(listing));
    consul_write_meta(listing->answer, ",\"NodeMeta\":", instance->member->tags);
    consul_write_service_fields(listing->answer, ",", &instance->record, instance->address, true);
    answer_raw(listing->answer, "}");
}

static bool step_service(const struct consul_call *call, void *cursor, struct consul_answer *answer,
                         instance_writer *write) {
    const struct listing listing = begin_step(call, cursor, answer, "[");
    return end_step(&listing, walk_instances(&listing, service_catalog_find(listing.view, call->name), write), "]");
}

static bool step_catalog_service(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    return step_service(call, cursor, answer, list_catalog_entry);
}

static int compare_tags(const void *a, const void *b) {
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Instances mostly repeat the tags of their neighbor, which saves sorting them. */
static void list_service_tags(const struct listing *listing, struct catalog_instances service) {
    const struct instance_record *previous = NULL;
    const char **tags = NULL;
    size_t count = 0, capacity = 0, distinct = 0;
    for (size_t i = 0; i < service.count; i++) {
        const struct instance_record *record = &service.items[i]->record;
        if (!selects_member(listing->call, service.items[i]->member)) {
            continue;
        }
        for (size_t j = 0; j < record->tag_count; j++) {
            if (previous == NULL || j >= previous->tag_count || strcmp(previous->tags[j], record->tags[j]) != 0) {
                tags = memory_for_one_more(tags, count, &capacity, sizeof *tags);
                tags[count++] = record->tags[j];
            }
        }
        previous = record;
    }
    if (count > 0) {
        qsort(tags, count, sizeof *tags, compare_tags);
    }
    for (size_t i = 0; i < count; i++) {
        if (distinct == 0 || strcmp(tags[distinct - 1], tags[i]) != 0) {
            tags[distinct++] = tags[i];
        }
    }
    if (previous != NULL) {
        answer_separate(listing->answer);
        answer_string(listing->answer, "", previous->service);
        consul_write_tags(listing->answer, ":", tags, distinct);
    }
    free(tags);
}

/* One service per step. The previous one may have got further instances since. */
static bool step_catalog_services(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct listing listing = begin_step(call, cursor, answer, "{");
    const struct catalog_instances all = listing.view->instances;
    size_t next = find_next_instance(listing.cursor, all);
    while (next < all.count && strcasecmp(all.items[next]->record.service, listing.cursor->service) == 0) {
        next++;
    }
    if (next < all.count) {
        const struct catalog_instances service = service_catalog_find(listing.view, all.items[next]->record.service);
        list_service_tags(&listing, service);
        remember_instance(listing.cursor, service.items[service.count - 1]);
    }
    return end_step(&listing, next < all.count, "}");
}

/* ---- health/ ---- */

static void list_health_entry(const struct listing *listing, const struct catalog_instance *instance) {
    if (is_healthy(instance) || !consul_flag(listing->call, "passing")) {
        answer_separate(listing->answer);
        write_node(listing, "{\"Node\":", instance->member);
        consul_write_service(listing->answer, ",\"Service\":", &instance->record, instance->address,
                             datacenter_of(listing));
        answer_raw(listing->answer, ",\"Checks\":[");
        list_node_checks_for(listing, instance->member, instance->is_held);
        list_service_checks(listing, instance);
        answer_raw(listing->answer, "]}");
    }
}

static bool step_health_service(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    return step_service(call, cursor, answer, list_health_entry);
}

static bool step_health_checks(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    return step_service(call, cursor, answer, list_service_checks);
}

static bool step_health_node(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct listing listing = begin_step(call, cursor, answer, "[");
    const struct catalog_member *member = service_catalog_find_member(listing.view, call->name);
    if (member != NULL && listing.cursor->part == IN_MEMBERS) {
        listing.cursor->part = IN_INSTANCES;
        list_node_checks(&listing, member);
    }
    return end_step(&listing, member != NULL && walk_instances(&listing, member->instances, list_service_checks), "]");
}

static bool step_health_state(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct listing listing = begin_step(call, cursor, answer, "[");
    listing.status = strcmp(call->name, "any") != 0 ? call->name : NULL;
    if (listing.cursor->part == IN_MEMBERS && walk_members(&listing, list_node_checks)) {
        return true;
    }
    listing.cursor->part = IN_INSTANCES;
    return end_step(&listing, walk_instances(&listing, listing.view->instances, list_service_checks), "]");
}

#define CATALOG_READ(step)                                                                                             \
    { CONSUL_FROM_CATALOG, sizeof(struct catalog_cursor), (step) }
#define SERVICE_READ(step)                                                                                             \
    { CONSUL_FROM_SERVICE, sizeof(struct catalog_cursor), (step) }

const struct consul_read consul_catalog_services = CATALOG_READ(step_catalog_services);
const struct consul_read consul_catalog_service = SERVICE_READ(step_catalog_service);
const struct consul_read consul_catalog_nodes = CATALOG_READ(step_catalog_nodes);
const struct consul_read consul_catalog_node = CATALOG_READ(step_catalog_node);
const struct consul_read consul_health_service = SERVICE_READ(step_health_service);
const struct consul_read consul_health_checks = SERVICE_READ(step_health_checks);
const struct consul_read consul_health_node = CATALOG_READ(step_health_node);

/* A misspelled state must not look like the absence of such checks. */
void consul_get_health_state(const struct consul_call *call) {
    static const struct consul_read read = CATALOG_READ(step_health_state);
    static const char *const states[] = {"any", "passing", "warning", "critical", "unknown"};
    for (size_t i = 0; i < sizeof states / sizeof *states; i++) {
        if (strcmp(call->name, states[i]) == 0) {
            consul_read(call, &read);
            return;
        }
    }
    consul_fail(call->request, 400, "invalid state: any, passing, warning or critical is expected");
}

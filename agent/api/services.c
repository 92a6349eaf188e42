/* Routes that list services. */
#include "agent/api/join_waits.h"
#include "agent/api/requests.h"
#include "agent/catalog/instance.h"
#include "agent/catalog/member_records.h"
#include "agent/discovery/lost.h"
#include "agent/events/describe.h"
#include "agent/http/target.h"
#include "agent/instances/filter.h"
#include "cli/memory.h"
#include "cli/suggestion.h"
#include "cli/value.h"

#include <stdlib.h>
#include <string.h>

/* ---- Listing ---- */

/* Read "name=web&state=failing&member=web-*". The texts of the filter are in the query. */
static bool read_filter(struct service_filter *filter, bool *may_be_stale, char *query, struct error *error) {
    static const char *const names[] = {"name", "state", "member", "self", "stale", NULL};
    const char *name, *value;
    bool good = true;
    while (good && http_target_next(&query, &name, &value)) {
        if (strcmp(name, "name") == 0) {
            filter->name = value;
        } else if (strcmp(name, "state") == 0) {
            good = service_filter_add_state(filter, value, error);
        } else if (strcmp(name, "member") == 0) {
            filter->member = value;
        } else if (strcmp(name, "self") == 0) {
            good = parse_yes_or_no(value, &filter->is_only_self, error);
        } else if (strcmp(name, "stale") == 0) {
            good = parse_yes_or_no(value, may_be_stale, error);
        } else {
            good = suggestion_refuse("parameter", name, names, error);
        }
    }
    return good;
}

struct service_listing {
    const struct agent *agent;
    struct selkie_cursor cursor;
    struct service_filter filter;
    bool may_be_stale;

    /* A member with records may have thousands of instances, so each step describes one. */
    struct selkie_inet member;
    struct member_instances merged;
    size_t next;
    char query[];
};

/* Takes ownership of the object. `reason` and `origin` may be NULL. */
static void add_service(json_t *list, const struct service_listing *listing, const struct selkie_node_member *member,
                        json_t *object, const char *reason, const char *origin) {
    json_put(object, "reason", json_text_or_null(reason));
    json_put(object, "member", json_text(member->name));
    json_put(object, "member_address", describe_address(&member->address));
    json_put(object, "self", json_boolean(member->is_self));
    json_put(object, "maintenance", describe_maintenance(member));
    json_put(object, "origin", json_text_or_null(origin));
    if (service_filter_matches(&listing->filter, object)) {
        json_append(list, object);
    } else {
        json_decref(object);
    }
}

static void add_services(json_t *list, const struct service_listing *listing, const struct selkie_node_member *member) {
    struct selkie_node_instance instance;
    for (struct selkie_cursor cursor = {0}; selkie_node_next_instance(member, &cursor, &instance);) {
        add_service(list, listing, member, describe_instance(&instance),
                    member->is_self ? services_reason(&listing->agent->services, &instance) : NULL,
                    member->is_self ? services_origin(&listing->agent->services, &instance) : NULL);
    }
}

static void add_merged(json_t *list, const struct service_listing *listing, const struct catalog_instance *instance) {
    struct selkie_node_member member;
    if (!selkie_node_find(listing->agent->member.node, &listing->member, &member)) {
        return;
    }
    json_t *object = describe_merged(instance, &member);
    const char *reason = NULL, *origin = NULL;
    if (instance->has_record) {
        describe_record(object, &instance->record);
    }
    if (member.is_self && instance->has_record) {
        reason = services_reason_by_id(&listing->agent->services, instance->record.id);
        origin = services_origin_by_id(&listing->agent->services, instance->record.id);
    } else if (member.is_self) {
        const struct selkie_node_instance listed = catalog_instance_for_node(instance, &member);
        reason = services_reason(&listing->agent->services, &listed);
        origin = services_origin(&listing->agent->services, &listed);
    }
    add_service(list, listing, &member, object, reason, origin);
}

static bool list_next_services(void *context, json_t *list) {
    struct service_listing *listing = context;
    struct selkie_node_member member;
    if (listing->next < listing->merged.count) {
        add_merged(list, listing, &listing->merged.items[listing->next++]);
        return true;
    }
    const bool has_listed_self = listing->cursor.next_slot != 0; /* this member comes first */
    if (service_filter_wants_only_lost(&listing->filter) || (listing->filter.is_only_self && has_listed_self) ||
        !selkie_node_next(listing->agent->member.node, &listing->cursor, &member)) {
        return false;
    }
    if (member.status != SELKIE_MEMBER_ALIVE && member.status != SELKIE_MEMBER_SUSPECT) {
        return true;
    }
    const struct member_records *records = member_records_find(listing->agent, &member.address);
    if (records == NULL) {
        add_services(list, listing, &member);
        return true;
    }
    member_instances_free(&listing->merged);
    listing->merged = member_instances_merge(&member, records);
    listing->member = member.address;
    listing->next = 0;
    return true;
}

static void free_service_listing(void *context) {
    member_instances_free(&((struct service_listing *)context)->merged);
    free(context);
}

/* Returns NULL after an error response. */
static struct service_listing *read_listing(const struct agent *agent, struct http_request *request) {
    struct error error;
    size_t query_size = strlen(request->query) + 1;
    struct service_listing *listing = memory_zeroed(1, sizeof *listing + query_size);
    listing->agent = agent;
    memcpy(listing->query, request->query, query_size);
    if (!read_filter(&listing->filter, &listing->may_be_stale, listing->query, &error)) {
        respond_error(request, 400, error.text);
        free(listing);
        return NULL;
    }
    return listing;
}

static void list_services(struct agent *agent, struct http_request *request) {
    struct service_listing *listing = read_listing(agent, request);
    if (listing != NULL) {
        json_t *object = json_object();
        json_put(object, "lost", listing->filter.is_only_self ? json_array() : lost_list(agent, &listing->filter));
        respond_list(request, object, "services",
                     (struct list_source){list_next_services, free_service_listing, listing});
    }
}

void get_services(struct agent *agent, struct http_request *request) {
    struct service_listing *listing = read_listing(agent, request);
    if (listing == NULL) {
        return;
    }
    const bool needs_cluster = !listing->may_be_stale && !listing->filter.is_only_self;
    free(listing);
    if (needs_cluster) {
        join_wait(agent, request, list_services);
    } else {
        list_services(agent, request);
    }
}

#include "agent/consul/agent_reads.h"

#include "agent/base/address_text.h"
#include "agent/base/own_member.h"
#include "agent/consul/objects.h"
#include "agent/registry/by_id.h"
#include "base/minmax.h"

#include <strings.h>

/* The lowest version that Nomad accepts. Clients expect more routes from later ones. */
#define CLAIMED_VERSION "1.8.0"

enum { SERF_ALIVE = 1, SERF_LEFT = 3, SERF_FAILED = 4 };

/* ---- Members ---- */

/* The catalog lacks the members that have left. */
static const char *name_node(const struct catalog *catalog, const struct selkie_node_member *member,
                             char text[CONSUL_NODE_NAME_SIZE]) {
    const struct catalog_member *listed = catalog_find_member(catalog, &member->address);
    if (listed != NULL) {
        return consul_node_name(listed, text);
    }
    return member->name[0] != '\0' ? member->name : selkie_inet_format(&member->address, text);
}

static void write_member(struct consul_answer *answer, const char *before, const struct consul *consul,
                         const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE], name[CONSUL_NODE_NAME_SIZE];
    const unsigned status = member->status == SELKIE_MEMBER_LEFT     ? SERF_LEFT
                            : member->status == SELKIE_MEMBER_FAILED ? SERF_FAILED
                                                                     : SERF_ALIVE;
    answer_raw(answer, before);
    answer_string(answer, "{\"Name\":", name_node(consul->catalog, member, name));
    answer_string(answer, ",\"Addr\":", address_text_format_ip(&member->address, address));
    answer_number(answer, ",\"Port\":", selkie_inet_port(&member->address));
    answer_number(answer, ",\"Status\":", status);
    answer_raw(answer, ",\"ProtocolMin\":1,\"ProtocolMax\":5,\"ProtocolCur\":2"
                       ",\"DelegateMin\":2,\"DelegateMax\":5,\"DelegateCur\":4"); /* Serf's, for typed clients */
    answer_string(answer, ",\"Tags\":{\"role\":\"node\",\"build\":\"selkie\",\"vsn\":\"2\",\"dc\":",
                  consul->settings->datacenter);
    answer_raw(answer, "}}");
}

static bool step_self(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct selkie_node_member self = own_member(call->consul->context->member->node);
    char text[CONSUL_NODE_NAME_SIZE];
    const char *name = name_node(call->consul->catalog, &self, text);
    (void)cursor;
    answer_string(answer, "{\"Config\":{\"Datacenter\":", call->consul->settings->datacenter);
    answer_string(answer, ",\"NodeName\":", name);
    consul_write_node_id(answer, ",\"NodeID\":", name);
    answer_raw(answer,
               ",\"Server\":false,\"Version\":\"" CLAIMED_VERSION "\",\"Revision\":\"selkie\"},\"DebugConfig\":{}");
    write_member(answer, ",\"Member\":", call->consul, &self);
    consul_write_meta(answer, ",\"Meta\":", self.tags);
    answer_raw(answer, "}");
    return false;
}

/* This member comes first. Only Consul's servers are in its WAN pool. */
static bool step_members(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct selkie_node_member member;
    if (consul_flag(call, "wan")) {
        answer_raw(answer, "[]");
        return false;
    }
    if (!selkie_node_next(call->consul->context->member->node, cursor, &member)) {
        answer_raw(answer, "]");
        return false;
    }
    write_member(answer, member.is_self ? "[" : ",", call->consul, &member);
    return true;
}

static void write_own_address(struct consul_answer *answer, const char *before, const struct consul *consul) {
    const struct selkie_node_member self = own_member(consul->context->member->node);
    char address[SELKIE_INET_TEXT_SIZE];
    answer_string(answer, before, selkie_inet_format(&self.address, address));
}

static bool step_leader(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "", call->consul);
    return false;
}

static bool step_peers(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "[", call->consul);
    answer_raw(answer, "]");
    return false;
}

static bool step_datacenters(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    answer_string(answer, "[", call->consul->settings->datacenter);
    answer_raw(answer, "]");
    return false;
}

/* ---- Instances, as they were registered: Nomad registers again whatever differs ---- */

struct listed_instance {
    struct instance_record record;
    const char *tags[RECORD_ITEMS_MAX];
    struct record_meta meta[RECORD_ITEMS_MAX];
    struct record_address addresses[RECORD_ITEMS_MAX];
};

static uint16_t weight_of(const json_t *object, const char *field) {
    return json_is_integer(json_object_get(object, field)) ? (uint16_t)json_count_of(object, field) : 1;
}

/* The record points into `own` and into the object, which is an element of by_id_list. */
static const struct instance_record *read_instance(struct listed_instance *own, json_t *object) {
    struct instance_record *record = &own->record;
    const json_t *tags = json_object_get(object, "tags");
    const char *key;
    json_t *value;
    *record = (struct instance_record){.id = json_text_of(object, "id"),
                                       .service = json_text_of(object, "name"),
                                       .host = json_text_of(object, "host"),
                                       .port = (uint16_t)json_count_of(object, "port"),
                                       .weight = weight_of(object, "weight"),
                                       .warning_weight = weight_of(object, "warning_weight"),
                                       .has_tag_override = json_flag_of(object, "tag_override"),
                                       .tags = own->tags,
                                       .meta = own->meta,
                                       .tagged_addresses = own->addresses,
                                       .tag_count = (uint16_t)min_size(json_array_size(tags), RECORD_ITEMS_MAX),
                                       .check_count = (uint16_t)json_array_size(json_object_get(object, "checks"))};
    for (size_t i = 0; i < record->tag_count; i++) {
        own->tags[i] = json_string_value(json_array_get(tags, i));
    }
    json_object_foreach(json_object_get(object, "meta"), key, value) {
        if (record->meta_count < RECORD_ITEMS_MAX) {
            own->meta[record->meta_count++] = (struct record_meta){key, json_string_value(value)};
        }
    }
    json_object_foreach(json_object_get(object, "tagged_addresses"), key, value) {
        if (record->tagged_address_count < RECORD_ITEMS_MAX) {
            own->addresses[record->tagged_address_count++] =
                (struct record_address){key, json_text_of(value, "address"), (uint16_t)json_count_of(value, "port")};
        }
    }
    return record;
}

static void write_own_service(struct consul_answer *answer, const char *before, const struct consul_call *call,
                              json_t *object) {
    struct listed_instance own;
    const struct instance_record *record = read_instance(&own, object);
    consul_write_service(answer, before, record, record->host, call->consul->settings->datacenter);
}

static bool step_services(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    json_t *list = by_id_list(call->consul->services);
    (void)cursor;
    answer_raw(answer, "{");
    for (size_t i = 0; i < json_array_size(list); i++) {
        answer_string(answer, i > 0 ? "," : "", json_text_of(json_array_get(list, i), "id"));
        write_own_service(answer, ":", call, json_array_get(list, i));
    }
    answer_raw(answer, "}");
    json_decref(list);
    return false;
}

/* Returns the elements of by_id_list that have the name or the ID in the path. */
static json_t *select_instances(const struct consul_call *call, bool is_by_name) {
    json_t *selected = json_array();
    json_t *found =
        is_by_name ? by_id_list(call->consul->services) : by_id_describe(call->consul->services, call->name);
    if (json_is_object(found)) {
        json_append(selected, json_incref(found));
    }
    for (size_t i = 0; i < json_array_size(found); i++) {
        if (strcasecmp(json_text_of(json_array_get(found, i), "name"), call->name) == 0) {
            json_append(selected, json_incref(json_array_get(found, i)));
        }
    }
    json_decref(found);
    return selected;
}

static void write_unknown_service(struct consul_answer *answer) {
    static const char text[] = "unknown service: agent/services lists the services of this agent";
    answer->status = 404;
    answer->type = HTTP_PLAIN_TEXT;
    answer_replace_bytes(answer, text, strlen(text));
}

static bool step_own_service(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    json_t *list = select_instances(call, false);
    (void)cursor;
    if (json_array_size(list) == 0) {
        write_unknown_service(answer);
    } else {
        write_own_service(answer, "", call, json_array_get(list, 0));
    }
    json_decref(list);
    return false;
}

/* ---- Checks ---- */

/* Consul's aggregated statuses, from best to worst. */
static const struct {
    const char *name;
    unsigned http_status;
} aggregates[] = {{"passing", 200}, {"warning", 429}, {"critical", 503}, {"maintenance", 503}};

struct listed_checks {
    const struct consul_call *call;
    struct consul_answer *answer;
    bool is_object; /* with the IDs as keys; otherwise an array */
    size_t worst;   /* of the checks so far: an index of `aggregates` */
};

static void list_own_check(struct listed_checks *list, const struct instance_record *service,
                           struct consul_check check) {
    const char *aggregate = strcmp(check.type, "maintenance") == 0 ? check.type : check.status;
    for (size_t i = list->worst; i < sizeof aggregates / sizeof *aggregates; i++) {
        list->worst = strcmp(aggregates[i].name, aggregate) == 0 ? i : list->worst;
    }
    answer_separate(list->answer);
    if (list->is_object) {
        answer_string(list->answer, "", check.id);
    }
    consul_write_check(list->answer, list->is_object ? ":" : "", catalog_view(list->call->consul->catalog)->self,
                       service, &check);
}

static void list_own_maintenance(struct listed_checks *list) {
    const char *reason = catalog_view(list->call->consul->catalog)->self->maintenance;
    if (reason != NULL) {
        list_own_check(list, NULL, consul_maintenance_check(reason));
    }
}

static void list_own_checks(struct listed_checks *list, json_t *object) {
    struct listed_instance own;
    const struct instance_record *record = read_instance(&own, object);
    const char *drain_reason = json_string_value(json_object_get(object, "drain"));
    char id[CONSUL_DRAIN_ID_SIZE];
    for (size_t i = 0; i < record->check_count; i++) {
        const json_t *check = json_array_get(json_object_get(object, "checks"), i);
        list_own_check(list, record,
                       (struct consul_check){json_text_of(check, "id"), json_text_of(check, "name"),
                                             json_text_of(check, "status"), json_text_of(check, "type"),
                                             json_text_of(check, "notes"), json_text_of(check, "output")});
    }
    if (drain_reason != NULL) {
        list_own_check(list, record, consul_drain_check(id, record->id, drain_reason));
    }
}

static bool step_checks(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    json_t *instances = by_id_list(call->consul->services);
    struct listed_checks checks = {.call = call, .answer = answer, .is_object = true};
    (void)cursor;
    answer_raw(answer, "{");
    list_own_maintenance(&checks);
    for (size_t i = 0; i < json_array_size(instances); i++) {
        list_own_checks(&checks, json_array_get(instances, i));
    }
    answer_raw(answer, "}");
    json_decref(instances);
    return false;
}

/* Returns an index of `aggregates`. */
static size_t list_own_health(const struct consul_call *call, json_t *object, struct consul_answer *answer) {
    struct listed_checks checks = {.call = call, .answer = answer};
    answer_separate(answer);
    write_own_service(answer, "{\"Service\":", call, object);
    answer_raw(answer, ",\"Checks\":[");
    list_own_maintenance(&checks);
    list_own_checks(&checks, object);
    answer_string(answer, "],\"AggregatedStatus\":", aggregates[checks.worst].name);
    answer_raw(answer, "}");
    return checks.worst;
}

/* Load balancers use these routes as health checks, so the status of the response is that of the worst instance. */
static bool write_own_health(const struct consul_call *call, bool is_by_name, struct consul_answer *answer) {
    json_t *instances = select_instances(call, is_by_name);
    const char *format = consul_parameter(call, "format");
    const bool is_text = format != NULL && strcmp(format, "text") == 0;
    size_t worst = 0;
    answer_raw(answer, is_by_name ? "[" : "");
    for (size_t i = 0; i < json_array_size(instances); i++) {
        worst = max_size(worst, list_own_health(call, json_array_get(instances, i), answer));
    }
    answer_raw(answer, is_by_name ? "]" : "");
    answer->status = aggregates[worst].http_status;
    if (json_array_size(instances) == 0 && is_text) {
        write_unknown_service(answer);
    } else if (json_array_size(instances) == 0) {
        answer->status = 404;
        answer_raw(answer, is_by_name ? "" : "{\"Service\":null,\"Checks\":[],\"AggregatedStatus\":\"critical\"}");
    } else if (is_text) {
        answer->type = HTTP_PLAIN_TEXT;
        answer_replace_bytes(answer, aggregates[worst].name, strlen(aggregates[worst].name));
    }
    json_decref(instances);
    return false;
}

static bool step_health_by_id(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    return write_own_health(call, false, answer);
}

static bool step_health_by_name(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    return write_own_health(call, true, answer);
}

const struct consul_read consul_agent_self = {.source = CONSUL_FROM_AGENT, .step = step_self};
const struct consul_read consul_agent_members = {
    .source = CONSUL_FROM_AGENT, .cursor_size = sizeof(struct selkie_cursor), .step = step_members};
const struct consul_read consul_agent_services = {.source = CONSUL_FROM_AGENT, .step = step_services};
const struct consul_read consul_agent_checks = {.source = CONSUL_FROM_AGENT, .step = step_checks};
const struct consul_read consul_agent_service = {.source = CONSUL_FROM_AGENT, .step = step_own_service};
const struct consul_read consul_agent_health_by_id = {.source = CONSUL_FROM_AGENT, .step = step_health_by_id};
const struct consul_read consul_agent_health_by_name = {.source = CONSUL_FROM_AGENT, .step = step_health_by_name};
const struct consul_read consul_status_leader = {.source = CONSUL_FROM_AGENT, .step = step_leader};
const struct consul_read consul_status_peers = {.source = CONSUL_FROM_AGENT, .step = step_peers};
const struct consul_read consul_catalog_datacenters = {.source = CONSUL_FROM_AGENT, .step = step_datacenters};

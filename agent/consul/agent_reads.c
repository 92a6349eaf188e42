/* The reads that always answer: agent/, status/ and catalog/datacenters. They do not depend on the catalog. */
#include "agent/agent_state.h"
#include "agent/base/address_text.h"
#include "agent/base/own_member.h"
#include "agent/consul/discovery.h"
#include "agent/consul/objects.h"
#include "agent/maintenance.h"
#include "agent/registry/by_id.h"
#include "base/minmax.h"

/* The lowest version that Nomad accepts. Clients expect more routes from later ones. */
#define CLAIMED_VERSION "1.8.0"

enum { SERF_ALIVE = 1, SERF_LEFT = 3, SERF_FAILED = 4 };

/* ---- Members ---- */

static void write_member(struct consul_answer *answer, const char *before, const struct agent *agent,
                         const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE];
    const unsigned status = member->status == SELKIE_MEMBER_LEFT     ? SERF_LEFT
                            : member->status == SELKIE_MEMBER_FAILED ? SERF_FAILED
                                                                     : SERF_ALIVE;
    answer_raw(answer, before);
    answer_string(answer,
                  "{\"Name\":", member->name[0] != '\0' ? member->name : selkie_inet_format(&member->address, address));
    answer_string(answer, ",\"Addr\":", address_text_format_ip(&member->address, address));
    answer_number(answer, ",\"Port\":", selkie_inet_port(&member->address));
    answer_number(answer, ",\"Status\":", status);
    answer_string(answer, ",\"Tags\":{\"role\":\"node\",\"build\":\"selkie\",\"vsn\":\"2\",\"dc\":",
                  agent->options.consul.datacenter);
    answer_raw(answer, "}}");
}

static bool step_self(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct selkie_node_member self = own_member(call->agent->member.node);
    (void)cursor;
    answer_string(answer, "{\"Config\":{\"Datacenter\":", call->agent->options.consul.datacenter);
    answer_string(answer, ",\"NodeName\":", self.name);
    consul_write_node_id(answer, ",\"NodeID\":", self.name);
    answer_raw(answer,
               ",\"Server\":false,\"Version\":\"" CLAIMED_VERSION "\",\"Revision\":\"selkie\"},\"DebugConfig\":{}");
    write_member(answer, ",\"Member\":", call->agent, &self);
    consul_write_meta(answer, ",\"Meta\":", self.tags);
    answer_raw(answer, "}");
    return false;
}

/* This member comes first. */
static bool step_members(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct selkie_node_member member;
    if (!selkie_node_next(call->agent->member.node, cursor, &member)) {
        answer_raw(answer, "]");
        return false;
    }
    write_member(answer, member.is_self ? "[" : ",", call->agent, &member);
    return true;
}

static void write_own_address(struct consul_answer *answer, const char *before, const struct agent *agent) {
    const struct selkie_node_member self = own_member(agent->member.node);
    char address[SELKIE_INET_TEXT_SIZE];
    answer_string(answer, before, selkie_inet_format(&self.address, address));
}

static bool step_leader(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "", call->agent);
    return false;
}

static bool step_peers(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "[", call->agent);
    answer_raw(answer, "]");
    return false;
}

static bool step_datacenters(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    answer_string(answer, "[", call->agent->options.consul.datacenter);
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
                                       .tag_count = min_size(json_array_size(tags), RECORD_ITEMS_MAX),
                                       .check_count = json_array_size(json_object_get(object, "checks"))};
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

static bool step_services(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    json_t *list = by_id_list(&call->agent->services);
    struct listed_instance own;
    (void)cursor;
    answer_raw(answer, "{");
    for (size_t i = 0; i < json_array_size(list); i++) {
        const struct instance_record *record = read_instance(&own, json_array_get(list, i));
        answer_string(answer, i > 0 ? "," : "", record->id);
        consul_write_service_fields(answer, ":{", record, record->host, false);
        answer_raw(answer, "}");
    }
    answer_raw(answer, "}");
    json_decref(list);
    return false;
}

static void list_own_check(struct consul_answer *answer, const struct agent *agent,
                           const struct instance_record *service, struct consul_check check) {
    answer_separate(answer);
    answer_string(answer, "", check.id);
    consul_write_check(answer, ":", own_member(agent->member.node).name, service, &check);
}

static void list_own_checks(struct consul_answer *answer, const struct agent *agent, json_t *object) {
    struct listed_instance own;
    const struct instance_record *record = read_instance(&own, object);
    const char *drain_reason = json_string_value(json_object_get(object, "drain"));
    char id[CONSUL_DRAIN_ID_SIZE];
    for (size_t i = 0; i < record->check_count; i++) {
        const json_t *check = json_array_get(json_object_get(object, "checks"), i);
        list_own_check(answer, agent, record,
                       (struct consul_check){json_text_of(check, "id"), json_text_of(check, "name"),
                                             json_text_of(check, "status"), json_text_of(check, "type"),
                                             json_text_of(check, "notes"), json_text_of(check, "output")});
    }
    if (drain_reason != NULL) {
        list_own_check(answer, agent, record, consul_drain_check(id, record->id, drain_reason));
    }
}

static bool step_checks(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    json_t *list = by_id_list(&call->agent->services);
    (void)cursor;
    answer_raw(answer, "{");
    if (maintenance_is_on(call->agent)) {
        list_own_check(answer, call->agent, NULL, consul_maintenance_check(maintenance_reason(call->agent)));
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        list_own_checks(answer, call->agent, json_array_get(list, i));
    }
    answer_raw(answer, "}");
    json_decref(list);
    return false;
}

const struct consul_read consul_agent_self = {CONSUL_FROM_AGENT, 0, step_self};
const struct consul_read consul_agent_members = {CONSUL_FROM_AGENT, sizeof(struct selkie_cursor), step_members};
const struct consul_read consul_agent_services = {CONSUL_FROM_AGENT, 0, step_services};
const struct consul_read consul_agent_checks = {CONSUL_FROM_AGENT, 0, step_checks};
const struct consul_read consul_status_leader = {CONSUL_FROM_AGENT, 0, step_leader};
const struct consul_read consul_status_peers = {CONSUL_FROM_AGENT, 0, step_peers};
const struct consul_read consul_catalog_datacenters = {CONSUL_FROM_AGENT, 0, step_datacenters};

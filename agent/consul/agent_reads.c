#include "agent/consul/agent_reads.h"

#include "agent/base/address_text.h"
#include "agent/base/own_member.h"
#include "agent/checks/checks.h"
#include "agent/consul/objects.h"
#include "agent/registry/by_id.h"
#include "base/minmax.h"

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

static unsigned serf_status_of(const struct selkie_node_member *member) {
    if (member->status == SELKIE_MEMBER_LEFT) {
        return SERF_LEFT;
    }
    return member->status == SELKIE_MEMBER_FAILED ? SERF_FAILED : SERF_ALIVE;
}

static void write_member(struct consul_answer *answer, const char *before, const struct consul *consul,
                         const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE], name[CONSUL_NODE_NAME_SIZE];
    json_write_raw(&answer->body, before);
    json_write_string(&answer->body, "{\"Name\":", name_node(consul->catalog, member, name));
    json_write_string(&answer->body, ",\"Addr\":", address_text_format_ip(&member->address, address));
    json_write_number(&answer->body, ",\"Port\":", selkie_inet_port(&member->address));
    json_write_number(&answer->body, ",\"Status\":", serf_status_of(member));
    json_write_raw(&answer->body,
                   ",\"ProtocolMin\":1,\"ProtocolMax\":5,\"ProtocolCur\":2"
                   ",\"DelegateMin\":2,\"DelegateMax\":5,\"DelegateCur\":4"); /* Serf's, for typed clients */
    json_write_string(&answer->body, ",\"Tags\":{\"role\":\"node\",\"build\":\"selkie\",\"vsn\":\"2\",\"dc\":",
                      consul->settings->datacenter);
    json_write_raw(&answer->body, "}}");
}

static bool step_self(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    const struct selkie_node_member self = own_member(call->consul->context->member->node);
    char text[CONSUL_NODE_NAME_SIZE];
    const char *name = name_node(call->consul->catalog, &self, text);
    (void)cursor;
    json_write_string(&answer->body, "{\"Config\":{\"Datacenter\":", call->consul->settings->datacenter);
    json_write_string(&answer->body, ",\"NodeName\":", name);
    consul_write_node_id(answer, ",\"NodeID\":", name);
    json_write_raw(&answer->body,
                   ",\"Server\":false,\"Version\":\"" CLAIMED_VERSION "\",\"Revision\":\"selkie\"},\"DebugConfig\":{}");
    write_member(answer, ",\"Member\":", call->consul, &self);
    consul_write_meta(answer, ",\"Meta\":", self.tags);
    json_write_raw(&answer->body, "}");
    return false;
}

/* This member comes first. Only Consul's servers are in its WAN pool. */
static bool step_members(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct selkie_node_member member;
    if (consul_flag(call, "wan")) {
        json_write_raw(&answer->body, "[]");
        return false;
    }
    if (!selkie_node_next(call->consul->context->member->node, cursor, &member)) {
        json_write_raw(&answer->body, "]");
        return false;
    }
    write_member(answer, member.is_self ? "[" : ",", call->consul, &member);
    return true;
}

static void write_own_address(struct consul_answer *answer, const char *before, const struct consul *consul) {
    const struct selkie_node_member self = own_member(consul->context->member->node);
    char address[SELKIE_INET_TEXT_SIZE];
    json_write_string(&answer->body, before, selkie_inet_format(&self.address, address));
}

static bool step_leader(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "", call->consul);
    return false;
}

static bool step_peers(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    write_own_address(answer, "[", call->consul);
    json_write_raw(&answer->body, "]");
    return false;
}

static bool step_datacenters(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    (void)cursor;
    json_write_string(&answer->body, "[", call->consul->settings->datacenter);
    json_write_raw(&answer->body, "]");
    return false;
}

/* ---- Instances, as they were registered: Nomad registers again whatever differs ---- */

static void write_own_service(struct consul_answer *answer, const char *before, const struct consul_call *call,
                              const struct own_view *own) {
    consul_write_service(answer, before, &own->record, own->record.host, call->consul->settings->datacenter);
}

static bool step_services(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct own_view own = {.checks = NULL};
    char name[SERVICE_NAME_SIZE + 1]; /* a truncated name is too long to match */
    const char *filter = consul_parameter(call, "filter");
    const bool has_filter = filter != NULL && consul_parse_service_filter(filter, name, sizeof name);
    (void)cursor;
    json_write_raw(&answer->body, "{");
    while (by_id_next(call->consul->services, has_filter ? name : NULL, &own)) {
        if (has_filter && strcmp(own.record.service, name) != 0) { /* case matters in Consul's filters */
            continue;
        }
        json_write_separator(&answer->body);
        json_write_string(&answer->body, "", own.record.id);
        write_own_service(answer, ":", call, &own);
    }
    json_write_raw(&answer->body, "}");
    return false;
}

static void write_unknown_service(struct consul_answer *answer) {
    static const char text[] = "unknown service: agent/services lists the services of this agent";
    answer->status = 404;
    answer->type = HTTP_PLAIN_TEXT;
    answer_replace_bytes(answer, text, strlen(text));
}

static bool step_own_service(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct own_view own;
    (void)cursor;
    if (by_id_view(call->consul->services, call->name, &own)) {
        write_own_service(answer, "", call, &own);
    } else {
        write_unknown_service(answer);
    }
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
    json_write_separator(&list->answer->body);
    if (list->is_object) {
        json_write_string(&list->answer->body, "", check.id);
    }
    check.has_durations = true;
    consul_write_check(list->answer, list->is_object ? ":" : "", catalog_view(list->call->consul->catalog)->self,
                       service, &check);
}

static void list_own_maintenance(struct listed_checks *list) {
    const char *reason = catalog_view(list->call->consul->catalog)->self->maintenance;
    if (reason != NULL) {
        list_own_check(list, NULL, consul_maintenance_check(reason));
    }
}

/* `service` is NULL for a check of the whole machine. */
static void list_running_check(struct listed_checks *list, const struct instance_record *service,
                               const struct check *check) {
    const struct check_view view = check_describe(check);
    list_own_check(list, service,
                   (struct consul_check){.id = view.id,
                                         .name = view.name,
                                         .status = check_status_name(view.state),
                                         .type = view.type,
                                         .notes = view.notes,
                                         .output = view.output,
                                         .interval_ms = view.every_ms,
                                         .timeout_ms = view.timeout_ms});
}

static void list_own_checks(struct listed_checks *list, const struct own_view *own) {
    const struct instance_record *record = &own->record;
    char id[CONSUL_DRAIN_ID_SIZE];
    for (const struct check *check = NULL; (check = checks_next(own->checks, check)) != NULL;) {
        list_running_check(list, record, check);
    }
    if (record->is_draining) {
        list_own_check(list, record, consul_drain_check(id, record->id, record->drain_reason));
    }
}

static bool step_checks(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct listed_checks checks = {.call = call, .answer = answer, .is_object = true};
    struct own_view own = {.checks = NULL};
    (void)cursor;
    json_write_raw(&answer->body, "{");
    list_own_maintenance(&checks);
    const struct checks *of_machine = by_id_machine_checks(call->consul->services);
    for (const struct check *check = NULL; (check = checks_next(of_machine, check)) != NULL;) {
        list_running_check(&checks, NULL, check);
    }
    while (by_id_next(call->consul->services, NULL, &own)) {
        list_own_checks(&checks, &own);
    }
    json_write_raw(&answer->body, "}");
    return false;
}

/* ---- Health ---- */

/* Returns an index of `aggregates`. */
static size_t list_own_health(const struct consul_call *call, const struct own_view *own,
                              struct consul_answer *answer) {
    struct listed_checks checks = {.call = call, .answer = answer};
    json_write_separator(&answer->body);
    write_own_service(answer, "{\"Service\":", call, own);
    json_write_raw(&answer->body, ",\"Checks\":[");
    list_own_maintenance(&checks);
    const struct check *failure_of_machine = by_id_machine_failure(call->consul->services);
    if (failure_of_machine != NULL) {
        list_running_check(&checks, NULL, failure_of_machine);
    }
    list_own_checks(&checks, own);
    json_write_string(&answer->body, "],\"AggregatedStatus\":", aggregates[checks.worst].name);
    json_write_raw(&answer->body, "}");
    return checks.worst;
}

static bool wants_text(const struct consul_call *call) {
    const char *format = consul_parameter(call, "format");
    return format != NULL && strcmp(format, "text") == 0;
}

/* Load balancers use these routes as health checks, so the status of the response is that of the worst instance. */
static void finish_health(const struct consul_call *call, size_t worst, struct consul_answer *answer) {
    answer->status = aggregates[worst].http_status;
    if (wants_text(call)) {
        answer->type = HTTP_PLAIN_TEXT;
        answer_replace_bytes(answer, aggregates[worst].name, strlen(aggregates[worst].name));
    }
}

static void write_unknown_health(const struct consul_call *call, const char *json, struct consul_answer *answer) {
    if (wants_text(call)) {
        write_unknown_service(answer);
    } else {
        answer->status = 404;
        json_write_raw(&answer->body, json);
    }
}

static bool step_health_by_id(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct own_view own;
    (void)cursor;
    if (by_id_view(call->consul->services, call->name, &own)) {
        finish_health(call, list_own_health(call, &own, answer), answer);
    } else {
        write_unknown_health(call, "{\"Service\":null,\"Checks\":[],\"AggregatedStatus\":\"critical\"}", answer);
    }
    return false;
}

static bool step_health_by_name(const struct consul_call *call, void *cursor, struct consul_answer *answer) {
    struct own_view own = {.checks = NULL};
    size_t worst = 0;
    (void)cursor;
    if (!by_id_next(call->consul->services, call->name, &own)) {
        write_unknown_health(call, "[]", answer);
        return false;
    }
    json_write_raw(&answer->body, "[");
    do {
        worst = max_size(worst, list_own_health(call, &own, answer));
    } while (by_id_next(call->consul->services, call->name, &own));
    json_write_raw(&answer->body, "]");
    finish_health(call, worst, answer);
    return false;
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

#include "agent/consul/objects.h"

#include "base/fnv.h"
#include "base/siphash.h"

#include <inttypes.h>
#include <stdio.h>

enum { REPEATED_TAGS_SIZE_MAX = 64 << 10 };

/* Typed clients require these fields. They are constants, so that all agents give the same answer. */
#define RAFT_INDEXES ",\"CreateIndex\":1,\"ModifyIndex\":1"

const char *consul_node_name(const struct catalog_member *member, char text[CONSUL_NODE_NAME_SIZE]) {
    if (!member->has_duplicate_name) {
        return member->name;
    }
    snprintf(text, CONSUL_NODE_NAME_SIZE, "%s_%s-%u", member->name, member->ip,
             (unsigned)selkie_inet_port(&member->address));
    for (char *at = strrchr(text, '_'); (at = strpbrk(at, ".:")) != NULL;) {
        *at = '-';
    }
    return text;
}

static const struct catalog_member *find_suffixed_node(const struct catalog *catalog, const char *name) {
    const char *suffix = strrchr(name, '_');
    char text[CONSUL_NODE_NAME_SIZE];
    snprintf(text, sizeof text, "%.*s", suffix != NULL ? (int)(suffix - name) : 0, name);
    const struct catalog_members named = catalog_find_name(catalog, text);
    for (size_t i = 0; i < named.count; i++) {
        if (strcmp(consul_node_name(named.items[i], text), name) == 0) {
            return named.items[i];
        }
    }
    return NULL;
}

const struct catalog_member *consul_find_node(const struct catalog *catalog, const char *name) {
    const struct catalog_members named = catalog_find_name(catalog, name);
    for (size_t i = 0; i < named.count; i++) {
        if (!named.items[i]->is_failed || i + 1 == named.count) {
            return named.items[i];
        }
    }
    return find_suffixed_node(catalog, name);
}

void consul_write_node_id(struct consul_answer *answer, const char *before, const char *name) {
    char id[] = "xxxxxxxx-xxxx-8xxx-8xxx-xxxxxxxxxxxx"; /* version 8 of RFC 9562: custom */
    struct sip bits = sip_start(fnv64_add(FNV64_INIT, name, strlen(name)), 0);
    for (char *digit = id; *digit != '\0'; digit++) {
        sip_round(&bits);
        if (*digit == 'x') {
            *digit = "0123456789abcdef"[bits.a >> 60];
        }
    }
    json_write_string(&answer->body, before, id);
}

void consul_write_meta(struct consul_answer *answer, const char *before, const char *tags) {
    json_write_raw(&answer->body, before);
    json_write_raw(&answer->body, "{");
    for (const char *tag = tags; *tag != '\0'; tag += strlen(tag) + 1) {
        const char *equals = strchr(tag, '=');
        if (equals != NULL) {
            json_write_separator(&answer->body);
            json_write_quoted(&answer->body, tag, (size_t)(equals - tag));
            json_write_string(&answer->body, ":", equals + 1);
        }
    }
    json_write_raw(&answer->body, "}");
}

void consul_write_tags(struct consul_answer *answer, const char *before, const char *const *tags, size_t count) {
    json_write_raw(&answer->body, before);
    json_write_raw(&answer->body, "[");
    for (size_t i = 0; i < count; i++) {
        json_write_string(&answer->body, i > 0 ? "," : "", tags[i]);
    }
    json_write_raw(&answer->body, "]");
}

void consul_write_node_fields(struct consul_answer *answer, const char *before, const struct catalog_member *member,
                              const char *datacenter) {
    char text[CONSUL_NODE_NAME_SIZE];
    const char *name = consul_node_name(member, text);
    json_write_raw(&answer->body, before);
    consul_write_node_id(answer, "\"ID\":", name);
    json_write_string(&answer->body, ",\"Node\":", name);
    json_write_string(&answer->body, ",\"Address\":", member->ip);
    json_write_string(&answer->body, ",\"Datacenter\":", datacenter);
    json_write_string(&answer->body, ",\"TaggedAddresses\":{\"lan\":", member->ip);
    json_write_string(&answer->body, ",\"wan\":", member->ip);
    json_write_raw(&answer->body, "}" RAFT_INDEXES);
}

static void write_tagged_addresses(struct consul_answer *answer, const struct instance_record *record) {
    json_write_raw(&answer->body, "TaggedAddresses\":{");
    for (size_t i = 0; i < record->tagged_address_count; i++) {
        json_write_string(&answer->body, i > 0 ? "," : "", record->tagged_addresses[i].tag);
        json_write_string(&answer->body, ":{\"Address\":", record->tagged_addresses[i].host);
        json_write_number(&answer->body, ",\"Port\":", record->tagged_addresses[i].port);
        json_write_raw(&answer->body, "}");
    }
    json_write_raw(&answer->body, "}");
}

void consul_write_service_fields(struct consul_answer *answer, const char *before, const struct instance_record *record,
                                 const char *address, bool is_prefixed) {
    const char *next = is_prefixed ? ",\"Service" : ",\""; /* the start of each name */
    json_write_raw(&answer->body, before);
    json_write_string(&answer->body, is_prefixed ? "\"ServiceID\":" : "\"ID\":", record->id);
    json_write_string(&answer->body, is_prefixed ? ",\"ServiceName\":" : ",\"Service\":", record->service);
    json_write_raw(&answer->body, next);
    consul_write_tags(answer, "Tags\":", record->tags, record->tag_count);
    json_write_raw(&answer->body, next);
    json_write_string(&answer->body, "Address\":", address);
    json_write_raw(&answer->body, next);
    json_write_number(&answer->body, "Port\":", record->port);
    json_write_raw(&answer->body, next);
    json_write_raw(&answer->body, "Meta\":{");
    for (size_t i = 0; i < record->meta_count; i++) {
        json_write_string(&answer->body, i > 0 ? "," : "", record->meta[i].key);
        json_write_string(&answer->body, ":", record->meta[i].value);
    }
    json_write_raw(&answer->body, "}");
    json_write_raw(&answer->body, next);
    json_write_number(&answer->body, "Weights\":{\"Passing\":", record->weight);
    json_write_number(&answer->body, ",\"Warning\":", record->warning_weight);
    json_write_raw(&answer->body, "}");
    json_write_raw(&answer->body, next);
    json_write_raw(&answer->body, record->has_tag_override ? "EnableTagOverride\":true" : "EnableTagOverride\":false");
    if (record->tagged_address_count > 0) {
        json_write_raw(&answer->body, next);
        write_tagged_addresses(answer, record);
    }
}

void consul_write_service(struct consul_answer *answer, const char *before, const struct instance_record *record,
                          const char *address, const char *datacenter) {
    json_write_raw(&answer->body, before);
    consul_write_service_fields(answer, "{", record, address, false);
    json_write_string(&answer->body, ",\"Datacenter\":", datacenter);
    json_write_raw(&answer->body, RAFT_INDEXES "}");
}

/* Each check repeats the tags of its service. Without a limit, one record could add megabytes to an answer. */
static size_t count_repeated_tags(const struct instance_record *service) {
    size_t count = 0;
    for (size_t size = 0; count < service->tag_count; count++) {
        size += (strlen(service->tags[count]) + 1) * service->check_count;
        if (size > REPEATED_TAGS_SIZE_MAX) {
            break;
        }
    }
    return count;
}

static const char *or_empty(const char *text) {
    return text != NULL ? text : "";
}

/* Clients compare the text, so it is that of Go: "500ms", "1.5s", "1m0s", "1h0m0s". Consul has "" for 0. */
static void write_go_duration(struct consul_answer *answer, const char *before, uint64_t ms) {
    enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, HOUR_MS = 60 * MINUTE_MS };
    const uint64_t minutes = ms % HOUR_MS / MINUTE_MS;
    const double seconds = (double)(ms % MINUTE_MS) / (double)SECOND_MS;
    char text[64] = "";
    if (ms >= HOUR_MS) {
        snprintf(text, sizeof text, "%" PRIu64 "h%" PRIu64 "m%gs", ms / HOUR_MS, minutes, seconds);
    } else if (ms >= MINUTE_MS) {
        snprintf(text, sizeof text, "%" PRIu64 "m%gs", minutes, seconds);
    } else if (ms >= SECOND_MS) {
        snprintf(text, sizeof text, "%gs", seconds);
    } else if (ms > 0) {
        snprintf(text, sizeof text, "%" PRIu64 "ms", ms);
    }
    json_write_string(&answer->body, before, text);
}

/* Only the agent that runs a check knows its notes and its output. */
void consul_write_check(struct consul_answer *answer, const char *before, const struct catalog_member *member,
                        const struct instance_record *service, const struct consul_check *check) {
    char text[CONSUL_NODE_NAME_SIZE];
    json_write_raw(&answer->body, before);
    json_write_string(&answer->body, "{\"Node\":", consul_node_name(member, text));
    json_write_string(&answer->body, ",\"CheckID\":", check->id);
    json_write_string(&answer->body, ",\"Name\":", check->name);
    json_write_string(&answer->body, ",\"Status\":", check->status);
    answer_pause_hash(answer);
    json_write_string(&answer->body, RAFT_INDEXES ",\"Notes\":", or_empty(check->notes));
    json_write_string(&answer->body, ",\"Output\":", or_empty(check->output));
    answer_resume_hash(answer);
    json_write_string(&answer->body, ",\"Type\":", or_empty(check->type));
    if (check->has_durations) {
        write_go_duration(answer, ",\"Interval\":", check->interval_ms);
        write_go_duration(answer, ",\"Timeout\":", check->timeout_ms);
    }
    if (service == NULL) {
        json_write_raw(&answer->body, ",\"ServiceID\":\"\",\"ServiceName\":\"\",\"ServiceTags\":[]}");
        return;
    }
    json_write_string(&answer->body, ",\"ServiceID\":", service->id);
    json_write_string(&answer->body, ",\"ServiceName\":", service->service);
    consul_write_tags(answer, ",\"ServiceTags\":", service->tags, count_repeated_tags(service));
    json_write_raw(&answer->body, "}");
}

struct consul_check consul_maintenance_check(const char *reason) {
    return (struct consul_check){.id = "_node_maintenance",
                                 .name = "Node Maintenance Mode",
                                 .status = "critical",
                                 .type = "maintenance",
                                 .notes = reason};
}

struct consul_check consul_drain_check(char id[CONSUL_DRAIN_ID_SIZE], const char *service_id, const char *reason) {
    snprintf(id, CONSUL_DRAIN_ID_SIZE, "_service_maintenance:%s", service_id);
    return (struct consul_check){
        .id = id, .name = "Service Maintenance Mode", .status = "critical", .type = "maintenance", .notes = reason};
}

struct consul_check consul_impaired_check(char id[CONSUL_DRAIN_ID_SIZE], const char *service_id) {
    struct consul_check check = consul_drain_check(id, service_id, CATALOG_LEFT_OUT_TEXT);
    check.name = "Impaired Member";
    return check;
}

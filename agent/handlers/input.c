#include "agent/handlers/input.h"

#include "agent/agent_state.h"
#include "agent/own_member.h"
#include "cli/memory.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* ---- Variables ---- */

static void put(struct details *details, const char *name, const char *value) {
    environment_put(&details->environment, name, value);
}

static void put_number(struct details *details, const char *name, uint64_t number) {
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, number);
    put(details, name, text);
}

/* The tag `data-center` becomes PREFIX_DATA_CENTER. */
static void put_tags(struct details *details, const char *prefix, const char *tags) {
    for (; *tags != '\0'; tags += strlen(tags) + 1) {
        size_t length = strcspn(tags, "="), size = strlen(prefix) + length + 1;
        char *name = memory_resize(NULL, size, 1);
        snprintf(name, size, "%s%s", prefix, tags);
        for (char *c = name + strlen(prefix); *c != '\0'; c++) {
            *c = isalnum((unsigned char)*c) ? (char)toupper((unsigned char)*c) : '_';
        }
        put(details, name, tags + length + 1);
        free(name);
    }
}

static void put_for_serf(struct details *details, const struct selkie_node_member *self,
                         const struct occurrence *occurrence) {
    const char *role = selkie_node_tag(self, "role");
    put(details, "SERF_EVENT", occurrence->serf_kind);
    put(details, "SERF_SELF_NAME", self->name);
    put(details, "SERF_SELF_ROLE", role != NULL ? role : "");
    put_tags(details, "SERF_TAG_", self->tags);
    if (occurrence->name != NULL) {
        bool is_query = strcmp(occurrence->kind, "query") == 0;
        put(details, is_query ? "SERF_QUERY_NAME" : "SERF_USER_EVENT", occurrence->name);
        put_number(details, is_query ? "SERF_QUERY_LTIME" : "SERF_USER_LTIME", occurrence->time);
    }
}

/* The address is that of the member with the port of the service. */
static void put_service(struct details *details, const struct occurrence *occurrence) {
    struct selkie_inet address = occurrence->member.address;
    char text[SELKIE_INET_TEXT_SIZE];
    selkie_inet_set_port(&address, occurrence->service.port);
    put(details, "SELKIE_SERVICE_NAME", occurrence->service.name);
    put(details, "SELKIE_SERVICE_ADDRESS", occurrence->service.port != 0 ? selkie_inet_format(&address, text) : "");
}

/* The term is 0 if there is no leader. */
static void put_leader(struct details *details, const struct occurrence *occurrence) {
    put(details, "SELKIE_IS_LEADER", occurrence->member.is_self ? "yes" : "no");
    put_number(details, "SELKIE_LEADER_TERM", occurrence->term);
}

static void put_own(struct details *details, const struct selkie_node_member *self,
                    const struct occurrence *occurrence) {
    char address[SELKIE_INET_TEXT_SIZE];
    put(details, "SELKIE_EVENT", occurrence->kind);
    put(details, "SELKIE_SELF_NAME", self->name);
    put(details, "SELKIE_SELF_ADDRESS", selkie_inet_format(&self->address, address));
    put(details, "SELKIE_MEMBER_NAME", occurrence->member.name);
    put(details, "SELKIE_MEMBER_ADDRESS",
        occurrence_has_member(occurrence) ? selkie_inet_format(&occurrence->member.address, address) : "");
    put_tags(details, "SELKIE_MEMBER_TAG_", occurrence->member.tags);
    if (occurrence->is_about_leader) {
        put_leader(details, occurrence);
    }
    if (occurrence->service.name != NULL) {
        put_service(details, occurrence);
    }
    if (occurrence->name != NULL) {
        put(details, "SELKIE_EVENT_NAME", occurrence->name);
        put(details, "SELKIE_EVENT_PAYLOAD", occurrence->payload);
    }
}

/* ---- Input ---- */

static void append(struct details *details, const void *bytes, size_t size) {
    details->input = memory_resize(details->input, details->input_size + size + 1, 1);
    memcpy(details->input + details->input_size, bytes, size);
    details->input_size += size;
}

/* Tabs separate the fields, and newlines separate the members. */
static void append_field(struct details *details, const char *text, char end) {
    for (; *text != '\0'; text++) {
        if (*text == '\t' || *text == '\n') {
            append(details, *text == '\t' ? "\\t" : "\\n", 2);
        } else {
            append(details, text, 1);
        }
    }
    append(details, &end, 1);
}

/* Name, address without port, role, and tags as `a=1,b=2`. */
void details_add_member(struct details *details, const struct selkie_node_member *member) {
    char address[SELKIE_INET_TEXT_SIZE], *ip = address;
    const char *role = selkie_node_tag(member, "role");
    char *port = strrchr(selkie_inet_format(&member->address, address), ':');
    if (*ip == '[') {
        ip++;
        port--;
    }
    *port = '\0';
    append_field(details, member->name, '\t');
    append_field(details, ip, '\t');
    append_field(details, role != NULL ? role : "", '\t');
    for (const char *tag = member->tags; *tag != '\0'; tag += strlen(tag) + 1) {
        append(details, ",", tag != member->tags);
        append(details, tag, strlen(tag));
    }
    append(details, "\n", 1);
}

static void write_for_serf(struct details *details, const struct occurrence *occurrence) {
    const char *payload = occurrence->payload;
    size_t size = occurrence->payload_size;
    if (occurrence->name == NULL) {
        details_add_member(details, &occurrence->member);
    } else if (size > 0) {
        append(details, payload, size);
        append(details, "\n", payload[size - 1] != '\n');
    }
}

struct details details_make(const struct agent *agent, const struct occurrence *occurrence, bool for_serf) {
    struct details details = {.environment = environment_make(agent->options.socket)};
    struct selkie_node_member self = own_member(agent->member.node);
    if (for_serf) {
        put_for_serf(&details, &self, occurrence);
        write_for_serf(&details, occurrence);
    } else {
        char *line = json_line(occurrence_describe(occurrence));
        put_own(&details, &self, occurrence);
        append(&details, line, strlen(line));
        append(&details, "\n", 1);
        free(line);
    }
    return details;
}

void details_free(struct details *details) {
    environment_free(&details->environment);
    free(details->input);
}

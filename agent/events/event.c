#include "agent/events/event.h"

#include "agent/base/log.h"
#include "agent/base/tag_text.h"
#include "agent/events/describe.h"

#include <string.h>
#include <strings.h>

static const struct {
    const char *kind, *serf_kind;
} member_kinds[SELKIE_NODE_CHANGE_COUNT] = {
#define X(change, kind, serf_kind) [SELKIE_NODE_##change] = {kind, serf_kind},
    MEMBER_OCCURRENCES(X)
#undef X
};

bool occurrence_from_change(struct occurrence *occurrence, enum selkie_node_change change,
                            const struct selkie_node_member *member) {
    if (change >= SELKIE_NODE_CHANGE_COUNT || member_kinds[change].kind == NULL) {
        return false;
    }
    *occurrence = (struct occurrence){
        .kind = member_kinds[change].kind, .serf_kind = member_kinds[change].serf_kind, .member = *member};
    return true;
}

struct occurrence occurrence_from_service(const struct selkie_node_member *member, const struct service_news *news) {
    static const char *const kinds[] = {
#define X(kind) kind,
        SERVICE_OCCURRENCES(X)
#undef X
    }; /* in the order of enum selkie_service_state, and then gone */
    size_t kind = news->is_gone ? SELKIE_SERVICE_DRAINING + 1 : news->service.state;
    struct occurrence occurrence = {.kind = kinds[kind], .member = *member, .service = news->service};
    occurrence.service.is_passing = !news->is_gone && news->service.is_passing;
    return occurrence;
}

const char *occurrence_service_state(const struct occurrence *occurrence) {
    return occurrence->kind + strlen("service-");
}

bool occurrence_same_service(const struct occurrence *one, const struct occurrence *other) {
    const char *name = one->service.name, *other_name = other->service.name;
    return name == NULL || other_name == NULL ? name == other_name : strcasecmp(name, other_name) == 0;
}

/* The member may not be known yet, or may have been forgotten. */
static struct selkie_node_member find_member(const selkie_node *node, const struct selkie_inet *address) {
    struct selkie_node_member member = {.struct_size = sizeof member, .name = "", .tags = "", .address = *address};
    (void)selkie_node_find(node, address, &member);
    return member;
}

struct occurrence occurrence_from_leader(const selkie_node *node, const struct selkie_node_leader *leader) {
    struct occurrence occurrence = {.kind = "leader",
                                    .member = {.struct_size = sizeof occurrence.member, .name = "", .tags = ""},
                                    .is_about_leader = true,
                                    .term = leader->term};
    if (leader->term != 0) {
        occurrence.member = find_member(node, &leader->address);
        occurrence.member.is_self = leader->is_self;
    }
    return occurrence;
}

bool occurrence_has_member(const struct occurrence *occurrence) {
    return !occurrence->is_about_leader || occurrence->term != 0;
}

struct occurrence occurrence_from_event(const selkie_node *node, const struct selkie_node_event *event) {
    return (struct occurrence){.kind = "event",
                               .serf_kind = "user",
                               .member = find_member(node, &event->sender),
                               .name = event->name,
                               .payload = event->payload,
                               .payload_size = event->payload_size,
                               .time = event->time};
}

struct occurrence occurrence_from_question(const selkie_node *node, const struct selkie_node_question *question) {
    return (struct occurrence){.kind = "query",
                               .serf_kind = "query",
                               .member = find_member(node, &question->sender),
                               .name = question->name,
                               .payload = question->payload,
                               .payload_size = question->payload_size,
                               .time = question->time,
                               .query = question->query,
                               .timeout_us = question->timeout_us};
}

/* ---- Copies ---- */

size_t occurrence_room(const struct occurrence *occurrence) {
    const struct selkie_node_member *member = &occurrence->member;
    size_t event_size = occurrence->name != NULL ? strlen(occurrence->name) + 1 + occurrence->payload_size + 1 : 0;
    size_t service_size = occurrence->service.name != NULL ? strlen(occurrence->service.name) + 1 : 0;
    return strlen(member->name) + 1 + tag_text_size(member->tags) + selkie_node_services_size(member) + service_size +
           event_size + (occurrence->accusers != NULL ? sizeof *occurrence->accusers : 0);
}

static const void *put(char **room, const void *bytes, size_t size) {
    const void *copy = memcpy(*room, bytes, size);
    *room += size;
    return copy;
}

struct occurrence occurrence_copy(const struct occurrence *occurrence, char *room) {
    struct occurrence copy = *occurrence;
    copy.member.name = put(&room, occurrence->member.name, strlen(occurrence->member.name) + 1);
    copy.member.tags = put(&room, occurrence->member.tags, tag_text_size(occurrence->member.tags));
    copy.member.former_tags = NULL;
    if (occurrence->member.services != NULL) {
        copy.member.services = put(&room, occurrence->member.services, selkie_node_services_size(&occurrence->member));
    }
    if (occurrence->service.name != NULL) {
        copy.service.name = put(&room, occurrence->service.name, strlen(occurrence->service.name) + 1);
    }
    if (occurrence->name != NULL) {
        copy.name = put(&room, occurrence->name, strlen(occurrence->name) + 1);
        copy.payload = put(&room, copy.payload_size > 0 ? occurrence->payload : "", copy.payload_size);
        *room++ = '\0';
    }
    if (occurrence->accusers != NULL) { /* no alignment is needed: all fields are bytes */
        copy.accusers = put(&room, occurrence->accusers, sizeof *occurrence->accusers);
    }
    return copy;
}

/* ---- JSON ---- */

json_t *occurrence_describe(const struct occurrence *occurrence) {
    char time[LOG_TIME_SIZE];
    json_t *object = json_object();
    json_put(object, "time", json_string(log_time(time)));
    json_put(object, "kind", json_string(occurrence->kind));
    if (occurrence->name != NULL) {
        json_put(object, "name", json_text(occurrence->name));
        json_put(object, "payload", json_bytes(occurrence->payload, occurrence->payload_size));
    }
    if (occurrence->service.name != NULL) {
        json_t *service = describe_service(&occurrence->member, &occurrence->service);
        json_put(service, "state", json_string(occurrence_service_state(occurrence)));
        json_put(object, "service", service);
    }
    if (occurrence->is_about_leader) {
        json_put(object, "term", json_count(occurrence->term));
    }
    json_t *member = occurrence_has_member(occurrence) ? describe_member(&occurrence->member) : json_null();
    accusers_describe(occurrence->accusers, member);
    json_put(object, "member", member);
    return object;
}

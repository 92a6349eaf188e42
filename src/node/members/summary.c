#include "node/members/summary.h"

#include "node/core/state.h"
#include "node/members/tags.h"

/* Labels that are missing or invalid do not point into the data. */
static struct data_summary summarize_data(const char *data, size_t size) {
    const struct labels labels = tags_read(data, size);
    if (labels.name[0] == '\0') {
        return (struct data_summary){0};
    }
    return (struct data_summary){.data_size = (uint16_t)size,
                                 .name = (uint16_t)(labels.name - data),
                                 .tags = (uint16_t)(labels.tags - data),
                                 .services = (uint16_t)(labels.services[0] != '\0' ? labels.services - data : 0),
                                 .is_voter = tags_read_candidacy(data, size).can_lead ||
                                             tags_read_section(data, size, SECTION_ELECTIONS).left > 0,
                                 .accepts_messages = tags_accept_messages(data, size),
                                 .has_availability = tags_read_section(data, size, SECTION_AVAILABILITY).left > 0};
}

void summary_notify(const selkie_node *node, const struct selkie_notification *notification) {
    struct member_slot *state = slots_find(node, notification->member.slot);
    if (state == NULL) {
        return;
    }
    if (notification->kind == SELKIE_NOTIFY_MEMBER_DATA) {
        size_t size;
        const char *data = selkie_member_data(node->engine, notification->member.identity, &size);
        state->summary = summarize_data(data, size);
    } else if (notification->kind == SELKIE_NOTIFY_MEMBER_DOWN || notification->kind == SELKIE_NOTIFY_RENAME) {
        state->summary = (struct data_summary){0}; /* the engine drops the data (P18.10) */
    }
}

const struct data_summary *summary_of(const selkie_node *node, uint32_t slot) {
    const struct member_slot *state = slots_find(node, slot);
    return state != NULL && state->summary.data_size != 0 ? &state->summary : NULL;
}

/* For a member at the address to which this node has just moved, the engine returns our own data. */
bool summary_get_labels(const selkie_node *node, const struct selkie_member *member, struct selkie_node_member *to) {
    const struct data_summary *summary = summary_of(node, member->slot);
    if (summary == NULL || selkie_inet_same_address(member->identity, node_self(node))) {
        return false;
    }
    size_t size;
    const char *data = selkie_member_data(node->engine, member->identity, &size);
    if (size != summary->data_size) {
        return false;
    }
    to->name = data + summary->name;
    to->tags = data + summary->tags;
    to->services = summary->services != 0 ? data + summary->services : "";
    return true;
}

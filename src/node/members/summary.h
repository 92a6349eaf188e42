/* What every pass over the member list needs from a member's data, worked out once when the data arrives. Validating
 * the data again for each member would take most of the time of such a pass. */
#ifndef SELKIE_NODE_MEMBERS_SUMMARY_H
#define SELKIE_NODE_MEMBERS_SUMMARY_H

#include "selkie/node.h"

struct data_summary {
    uint16_t data_size;  /* 0: there is no summary */
    uint16_t name, tags; /* offsets in the data */
    uint16_t services;   /* the same; 0: there are none */
    bool is_voter;       /* it can lead, or has a section for named elections */
    bool accepts_messages;
    bool has_availability; /* the section of messages/availability.h */
};

/* Follows the engine's data of the member. */
void summary_notify(const selkie_node *node, const struct selkie_notification *notification);

/* Returns NULL if the data has to be read: the engine has none, or the member has no name. */
const struct data_summary *summary_of(const selkie_node *node, uint32_t slot);

/* Sets the name, tags and services. Returns false if the data has to be read. */
bool summary_get_labels(const selkie_node *node, const struct selkie_member *member, struct selkie_node_member *to);

#endif

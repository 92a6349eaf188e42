/* What the node works out once for each member: a summary of its data, and its round-trip time. The *labels* of a
 * member are its name, tags and services. */
#ifndef SELKIE_NODE_MEMBERS_SUMMARY_H
#define SELKIE_NODE_MEMBERS_SUMMARY_H

#include "node/members/tags.h"
#include "selkie/node.h"

/* ---- Summaries of member data ---- */

/* What every pass over the member list needs from a member's data, worked out once when the data arrives. Validating
 * the data again for each member would take most of the time of such a pass. */

struct data_summary {
    uint16_t data_size;  /* 0: there is no summary */
    uint16_t name, tags; /* offsets in the data */
    uint16_t services;   /* the same; 0: there are none */
    bool is_voter;       /* it has a section for elections */
    bool accepts_messages;
    enum availability availability;
    bool has_store;      /* the section SECTION_KV */
    uint8_t store_flags; /* its first byte */
};

struct data_summary summary_read(const char *data, size_t size);

/* Returns NULL if there is no summary, because the engine has no data or the member has no name. The caller must then
 * parse the data. */
const struct data_summary *summary_of(const selkie_node *node, uint32_t slot);

/* Sets the name, tags, services and is_impaired. Returns false if the caller must parse the data. */
bool summary_get_labels(const selkie_node *node, const struct selkie_member *member, struct selkie_node_member *to);

/* ---- Round-trip times ---- */

struct member_rtt {
    uint32_t smoothed_us, min_us; /* 0: not measured */
};

/* The latest Ping. */
struct rtt_probe {
    bool is_pending;
    uint8_t number;
    struct selkie_inet target;
    uint64_t sent_at;
};

/* Call these for every packet that the engine sends or receives. They time Pings and their Acks. */
void rtt_note_sent(selkie_node *node, const void *payload, size_t size);
void rtt_note_received(selkie_node *node, const void *payload, size_t size);

#endif

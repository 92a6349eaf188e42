#include "node/members/summary.h"

#include "node/core/codec.h"
#include "node/core/state.h"

/* ---- Summaries of member data ---- */

/* Parses member data into a summary, which locates the labels by their offsets. Data without a name gets no summary,
 * because missing or invalid labels do not point into the data. */
struct data_summary summary_read(const char *data, size_t size) {
    const struct labels labels = tags_read(data, size);
    if (labels.name[0] == '\0') {
        return (struct data_summary){0};
    }
    const struct selkie_reader store = tags_read_section(data, size, SECTION_KV);
    struct data_summary summary = {.data_size = (uint16_t)size,
                                   .name = (uint16_t)(labels.name - data),
                                   .tags = (uint16_t)(labels.tags - data),
                                   .is_voter = tags_read_section(data, size, SECTION_ELECTIONS).left > 0,
                                   .accepts_messages = tags_accept_messages(data, size),
                                   .availability = tags_read_availability(data, size)};
    if (labels.services[0] != '\0') {
        summary.services = (uint16_t)(labels.services - data);
    }
    if (store.left > 0) {
        summary.has_store = true;
        summary.store_flags = store.next[0];
    }
    return summary;
}

const struct data_summary *summary_of(const selkie_node *node, uint32_t slot) {
    const struct member_row *row = rows_at(node, slot);
    return row != NULL && row->summary.data_size != 0 ? &row->summary : NULL;
}

/* The offsets in a summary apply only to the data from which they were computed. So this returns false if the engine's
 * data has another size. It also returns false for a member at the address to which this node has just moved, because
 * for that address the engine returns our own data. */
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
    to->is_impaired = member->state != SELKIE_DOWN && summary->availability == AVAILABILITY_IMPAIRED;
    to->name = data + summary->name;
    to->tags = data + summary->tags;
    to->services = summary->services != 0 ? data + summary->services : "";
    return true;
}

/* ---- Round-trip times ---- */

enum { SMOOTHING = 8 }; /* a sample has a weight of 1/8, as in RFC 6298 */

enum { IDENTITY_SOURCE, IDENTITY_DESTINATION, IDENTITY_PEER };

/* Decodes the header if the payload is this message. `identities` gets the source, the destination and the peer. */
static bool read_header(const void *payload, size_t size, enum selkie_message message, struct selkie_header *header,
                        struct selkie_inet identities[3]) {
    struct selkie_reader reader = {payload, size, false};
    struct selkie_codec codec;
    if (*reader.next != message) {
        return false;
    }
    codec_fill(&codec);
    *header = (struct selkie_header){.struct_size = sizeof *header};
    return codec.decode_header(&codec, &reader, header, &identities[IDENTITY_SOURCE], &identities[IDENTITY_DESTINATION],
                               &identities[IDENTITY_PEER]) == 0;
}

/* If the packet is a Ping, remembers it, so that its Ack can be timed. Only the latest Ping is timed. The
 * verification Pings of one cycle share a number, so after the second, an Ack could answer either (Karn's rule). */
void rtt_note_sent(selkie_node *node, const void *payload, size_t size) {
    struct rtt_probe *probe = &node->rtt_probe;
    struct selkie_header header;
    struct selkie_inet identities[3];
    if (read_header(payload, size, SELKIE_PING, &header, identities)) {
        probe->is_pending = header.probe_number != probe->number;
        probe->target = identities[IDENTITY_DESTINATION];
        probe->sent_at = node->now;
        probe->number = header.probe_number;
    }
}

/* If the packet is the Ack to our latest Ping, adds the time since that Ping to the member's smoothed RTT. */
void rtt_note_received(selkie_node *node, const void *payload, size_t size) {
    struct rtt_probe *probe = &node->rtt_probe;
    struct selkie_header header;
    struct selkie_inet identities[3];
    if (!probe->is_pending || !read_header(payload, size, SELKIE_ACK, &header, identities) ||
        header.probe_number != probe->number ||
        memcmp(&identities[IDENTITY_SOURCE], &probe->target, sizeof probe->target) != 0) {
        return;
    }
    probe->is_pending = false;
    uint64_t took_us = node->now - probe->sent_at;
    node->stats.probes_timed++;
    node->stats.probes_time_us += took_us;
    struct member_row *row = rows_find(node, &probe->target);
    /* A larger sample would overflow the average. A sample is at least 1, because 0 means not measured. */
    if (row != NULL && took_us < UINT32_MAX / SMOOTHING) {
        const uint32_t sample = took_us > 0 ? (uint32_t)took_us : 1;
        const uint32_t before = row->rtt.smoothed_us;
        row->rtt.smoothed_us = before == 0 ? sample : ((SMOOTHING - 1) * before + sample) / SMOOTHING;
        if (before == 0 || sample < row->rtt.min_us) {
            row->rtt.min_us = sample;
        }
    }
}

#include "node/members/rtt.h"

#include <string.h>

#include "node/core/codec.h"
#include "node/core/state.h"

enum { SMOOTHING = 8 }; /* a sample has a weight of 1/8, as in RFC 6298 */

uint32_t rtt_of(const selkie_node *node, uint32_t slot) {
    const struct member_slot *state = slots_find(node, slot);
    return state != NULL ? state->rtt.smoothed_us : 0;
}

static bool read_header(const void *payload, size_t size, enum selkie_message message, struct selkie_header *header,
                        struct selkie_inet identities[3]) {
    struct selkie_reader reader = {payload, size, false};
    struct selkie_codec codec;
    if (*reader.next != message) {
        return false;
    }
    codec_fill(&codec);
    *header = (struct selkie_header){.struct_size = sizeof *header};
    return codec.decode_header(&codec, &reader, header, &identities[0], &identities[1], &identities[2]) == 0;
}

void rtt_note_sent(selkie_node *node, const void *payload, size_t size) {
    struct rtt_probe *probe = &node->rtt_probe;
    struct selkie_header header;
    struct selkie_inet identities[3];
    if (read_header(payload, size, SELKIE_PING, &header, identities)) {
        probe->is_pending = true;
        probe->target = identities[1];
        probe->sent_at = node->now;
        probe->number = header.probe_number;
    }
}

void rtt_note_received(selkie_node *node, const void *payload, size_t size) {
    struct rtt_probe *probe = &node->rtt_probe;
    struct selkie_header header;
    struct selkie_inet identities[3];
    struct selkie_member member;
    if (!probe->is_pending || !read_header(payload, size, SELKIE_ACK, &header, identities) ||
        header.probe_number != probe->number || memcmp(&identities[0], &probe->target, sizeof probe->target) != 0) {
        return;
    }
    probe->is_pending = false;
    uint64_t took_us = node->now - probe->sent_at;
    node->stats.probes_timed++;
    node->stats.probes_time_us += took_us;
    struct member_slot *state =
        selkie_find(node->engine, &probe->target, &member) ? slots_reserve(node, member.slot) : NULL;
    if (state != NULL && took_us < UINT32_MAX / SMOOTHING) {
        uint32_t sample = took_us > 0 ? (uint32_t)took_us : 1, before = state->rtt.smoothed_us;
        state->rtt.smoothed_us = before == 0 ? sample : ((SMOOTHING - 1) * before + sample) / SMOOTHING;
    }
}
